package main

import (
	"encoding/json"
	"fmt"
	"io"
	"log"
	"os"
	"slices"
	"sync"
	"sync/atomic"
	"time"
)

const name, greeting = "World", "Hello, World!"

func greet(name string) string { return "Hello, " + name + "!" }

func sayReady() { fmt.Println(`{"ready":true}`) }

// answerWithCalls answers the requests of bench/load/stdin_protocol.ts, and measures as bench/load/closed_loop.ts does.
func answerWithCalls(call func() string) {
	checked := func() {
		if found := call(); found != greeting {
			log.Fatalf("expected %q, found %q", greeting, found)
		}
	}
	checked()
	sayReady()
	requests, answers := json.NewDecoder(os.Stdin), json.NewEncoder(os.Stdout)
	for {
		var request struct{ Calls, InFlight, DurationMs int }
		err := requests.Decode(&request)
		if err == io.EOF {
			return
		}
		check(err)
		if request.Calls > 0 {
			check(answers.Encode(latency(checked, request.Calls)))
		} else {
			check(answers.Encode(rate(checked, request.InFlight, time.Duration(request.DurationMs)*time.Millisecond)))
		}
	}
}

// The end of a call is the beginning of the next.
func latency(call func(), calls int) map[string]float64 {
	times := make([]time.Duration, calls)
	started := time.Now()
	for index := range times {
		call()
		ended := time.Now()
		times[index], started = ended.Sub(started), ended
	}
	slices.Sort(times)
	micros := func(share float64) float64 { return times[int(share*float64(calls-1))].Seconds() * 1e6 }
	return map[string]float64{"p50Micros": micros(0.5), "p99Micros": micros(0.99)}
}

// No call reads the clock or writes to a word that the callers share.
func rate(call func(), inFlight int, duration time.Duration) map[string]float64 {
	var answered atomic.Int64
	var isOver atomic.Bool
	var callers sync.WaitGroup
	started := time.Now()
	time.AfterFunc(duration, func() { isOver.Store(true) })
	for range inFlight {
		callers.Go(func() {
			var own int64
			for ; !isOver.Load(); own++ {
				call()
			}
			answered.Add(own)
		})
	}
	callers.Wait()
	return map[string]float64{"callsPerSecond": float64(answered.Load()) / time.Since(started).Seconds()}
}
