package main

import (
	"context"
	"log/slog"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/common/model"
	"github.com/prometheus/prometheus/discovery"
	"github.com/prometheus/prometheus/discovery/consul"
	"github.com/prometheus/prometheus/discovery/targetgroup"
)

// discoverTargets reports each group of targets that consul_sd_configs finds.
func discoverTargets(server string, services []string) {
	config := consul.DefaultSDConfig
	config.Server = server
	config.Services = services
	config.RefreshInterval = model.Duration(50 * time.Millisecond)
	registry := prometheus.NewRegistry()
	metrics := config.NewDiscovererMetrics(registry, discovery.NewRefreshMetrics(registry))
	discoverer, err := consul.NewDiscovery(&config, slog.Default(), metrics)
	check(err)

	updates := make(chan []*targetgroup.Group)
	go discoverer.Run(context.Background(), updates)
	for groups := range updates {
		for _, group := range groups {
			report(map[string]any{"source": group.Source, "labels": group.Labels, "targets": group.Targets})
		}
	}
}
