// The peers in Go: `program ROLE ADDRESS [FOLDER]`, or `program certificate FOLDER`. With a folder, connections use TLS
// with the certificate in it.
package main

import (
	"crypto/tls"
	"log"
	"os"
)

var roles = map[string]func(address string, secured *tls.Config){
	"grpc-server":    serveGrpc,
	"grpc-client":    callGrpc,
	"nats-responder": respondOverNats,
	"nats-requester": requestOverNats,
}

func main() {
	switch args := os.Args[1:]; {
	case len(args) == 2 && args[0] == "certificate":
		writeCertificate(args[1])
	case len(args) == 2 && roles[args[0]] != nil:
		roles[args[0]](args[1], nil)
	case len(args) == 3 && roles[args[0]] != nil:
		roles[args[0]](args[1], readCertificate(args[2]))
	default:
		log.Fatal("usage: program ROLE ADDRESS [FOLDER], or program certificate FOLDER")
	}
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func must[T any](value T, err error) T {
	check(err)
	return value
}
