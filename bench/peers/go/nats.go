package main

import (
	"crypto/tls"
	"time"

	"github.com/nats-io/nats.go"
)

const subject = "hello.greet"

// The server may still be starting.
const connectTimeout, connectPause = 10 * time.Second, 10 * time.Millisecond

const requestTimeout = 10 * time.Second

// The messages are the bare texts: NATS has no encoding of its own.
func respondOverNats(address string, secured *tls.Config) {
	connection := connectToNats(address, secured)
	must(connection.Subscribe(subject, func(request *nats.Msg) {
		check(request.Respond([]byte(greet(string(request.Data)))))
	}))
	check(connection.Flush())
	sayReady()
	select {}
}

func requestOverNats(address string, secured *tls.Config) {
	connection := connectToNats(address, secured)
	answerWithCalls(func() string {
		return string(must(connection.Request(subject, []byte(name), requestTimeout)).Data)
	})
}

func connectToNats(address string, secured *tls.Config) *nats.Conn {
	var options []nats.Option
	if secured != nil {
		options = append(options, nats.Secure(secured))
	}
	for started := time.Now(); ; time.Sleep(connectPause) {
		connection, err := nats.Connect(address, options...)
		if err == nil || time.Since(started) > connectTimeout {
			return must(connection, err)
		}
	}
}
