package main

import (
	"io"
	"net"
	"net/http"
	"sync"

	"go.opentelemetry.io/collector/pdata/ptrace"
	"go.opentelemetry.io/collector/pdata/ptrace/ptraceotlp"
)

// collectTraces listens on loopback and reports its address, then each span as the collector decodes it.
func collectTraces() {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	check(err)
	report(map[string]any{"address": listener.Addr().String()})

	var printing sync.Mutex
	http.HandleFunc("POST /v1/traces", func(response http.ResponseWriter, request *http.Request) {
		body, err := io.ReadAll(request.Body)
		check(err)
		export := ptraceotlp.NewExportRequest()
		check(export.UnmarshalJSON(body))
		printing.Lock()
		defer printing.Unlock()
		reportSpans(export.Traces())
		response.Header().Set("Content-Type", "application/json")
		_, _ = response.Write([]byte("{}"))
	})
	check(http.Serve(listener, nil))
}

func reportSpans(traces ptrace.Traces) {
	for _, resource := range traces.ResourceSpans().All() {
		for _, scope := range resource.ScopeSpans().All() {
			for _, span := range scope.Spans().All() {
				report(map[string]any{
					"resource":   resource.Resource().Attributes().AsRaw(),
					"name":       span.Name(),
					"kind":       span.Kind().String(),
					"trace":      span.TraceID().String(),
					"span":       span.SpanID().String(),
					"parent":     span.ParentSpanID().String(),
					"startMs":    span.StartTimestamp().AsTime().UnixMilli(),
					"nanos":      int64(span.EndTimestamp()) - int64(span.StartTimestamp()),
					"status":     span.Status().Code().String(),
					"attributes": span.Attributes().AsRaw(),
				})
			}
		}
	}
}
