package main

import (
	"context"
	"crypto/tls"
	"net"
	"strings"

	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/protobuf/types/known/wrapperspb"
)

// A fixed window turns off the pings with which gRPC estimates the bandwidth.
const windowBytes = 1 << 20

// Kept goroutines have grown their stacks already; a new one for each call would grow its own.
const streamWorkers = 64

// A StringValue has the bytes of both messages of hello.proto. protoc would generate the same description.
var hello = grpc.ServiceDesc{
	ServiceName: "Hello",
	Methods: []grpc.MethodDesc{{
		MethodName: "Greet",
		Handler: func(_ any, _ context.Context, decode func(any) error, _ grpc.UnaryServerInterceptor) (any, error) {
			request := new(wrapperspb.StringValue)
			if err := decode(request); err != nil {
				return nil, err
			}
			return wrapperspb.String(greet(request.Value)), nil
		},
	}},
}

// The address is "unix:PATH" or "HOST:PORT".
func serveGrpc(address string, secured *tls.Config) {
	network := "tcp"
	if path, isUnix := strings.CutPrefix(address, "unix:"); isUnix {
		network, address = "unix", path
	}
	listener := must(net.Listen(network, address))
	server := grpc.NewServer(
		grpc.Creds(credentialsOf(secured)),
		grpc.NumStreamWorkers(streamWorkers),
		grpc.InitialWindowSize(windowBytes),
		grpc.InitialConnWindowSize(windowBytes),
	)
	server.RegisterService(&hello, nil)
	sayReady()
	check(server.Serve(listener))
}

func callGrpc(address string, secured *tls.Config) {
	connection := must(grpc.NewClient(
		address,
		grpc.WithTransportCredentials(credentialsOf(secured)),
		grpc.WithNoProxy(),
		grpc.WithInitialWindowSize(windowBytes),
		grpc.WithInitialConnWindowSize(windowBytes),
	))
	answerWithCalls(func() string {
		answer := new(wrapperspb.StringValue)
		check(connection.Invoke(context.Background(), "/Hello/Greet", wrapperspb.String(name), answer))
		return answer.Value
	})
}

func credentialsOf(secured *tls.Config) credentials.TransportCredentials {
	if secured == nil {
		return insecure.NewCredentials()
	}
	return credentials.NewTLS(secured)
}
