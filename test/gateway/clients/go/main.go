// The discovery code of Prometheus and Traefik and the trace decoder of the OpenTelemetry collector, as commands.
// Each prints one line of JSON for each thing that it learns.
//
//	clients prometheus HOST:PORT [SERVICE...]
//	clients traefik HOST:PORT
//	clients collector
package main

import (
	"encoding/json"
	"log"
	"os"
)

func report(value any) {
	check(json.NewEncoder(os.Stdout).Encode(value))
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func main() {
	switch os.Args[1] {
	case "prometheus":
		discoverTargets(os.Args[2], os.Args[3:])
	case "traefik":
		provideRoutes(os.Args[2])
	case "collector":
		collectTraces()
	default:
		log.Fatalf("no command %q", os.Args[1])
	}
}
