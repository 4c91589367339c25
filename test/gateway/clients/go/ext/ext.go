// Package ext stands in for the module in which other editions of Traefik add fields to its configuration.
// Traefik imports that module and does not publish it.
package ext

type HTTP struct{}

type Router struct{}
