package main

import (
	"context"

	"github.com/rs/zerolog"
	"github.com/traefik/traefik/v3/pkg/config/dynamic"
	"github.com/traefik/traefik/v3/pkg/provider/consulcatalog"
	"github.com/traefik/traefik/v3/pkg/safe"
)

// provideRoutes reports each HTTP configuration that the provider consulCatalog makes, with watch = true.
func provideRoutes(server string) {
	zerolog.SetGlobalLevel(zerolog.WarnLevel)
	provider := &consulcatalog.Provider{}
	provider.SetDefaults()
	provider.Endpoint.Address = server
	provider.Watch = true
	check(provider.Init())

	updates := make(chan dynamic.Message)
	check(provider.Provide(updates, safe.NewPool(context.Background())))
	for message := range updates {
		report(message.Configuration.HTTP)
	}
}
