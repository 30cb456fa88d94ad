// Times etcd through its own client, as coordination.py times WRaft, and prints the median in seconds.
//
//	etcd_client URL SECONDS watch WATCHERS KEYS CLIENTS | lock WATCHERS | put BYTES | list KEYS | connect
package main

import (
	"context"
	"fmt"
	"log"
	"os"
	"slices"
	"strconv"
	"strings"
	"time"

	etcd "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"
)

// The time between the starts of two watched writes, and for which a lock is held.
const pause = 10 * time.Millisecond

var ctx = context.Background()

func must[T any](value T, err error) T {
	check(err)
	return value
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func connect() *etcd.Client {
	return must(etcd.New(etcd.Config{Endpoints: os.Args[1:2]}))
}

// A step returns the times that it has measured.
type step func() []time.Duration

func timed(action func()) step {
	return func() []time.Duration {
		started := time.Now()
		action()
		return []time.Duration{time.Since(started)}
	}
}

func watch(watchers, keys, connections int) step {
	key := func(number int) string { return fmt.Sprint("watched ", number%keys) }
	writer, clients := connect(), make([]*etcd.Client, connections)
	for number := range clients {
		clients[number] = connect()
	}
	arrivals := make(chan time.Time, watchers)
	for number := range watchers {
		responses := clients[number%connections].Watch(ctx, key(number), etcd.WithCreatedNotify())
		<-responses
		go func() {
			for range responses {
				arrivals <- time.Now()
			}
		}()
	}
	writes := 0
	return func() (delays []time.Duration) {
		writes++
		sent := time.Now()
		must(writer.Put(ctx, key(writes), sent.String()))
		for range watchers / keys {
			delays = append(delays, (<-arrivals).Sub(sent))
		}
		time.Sleep(pause - time.Since(sent))
		return delays
	}
}

func lock(watchers int) step {
	if watchers > 0 {
		write := watch(watchers, 1, 1)
		go func() {
			for {
				write()
			}
		}()
	}
	// The lease of a lock that an earlier run still holds must not delay this one.
	name := fmt.Sprint("lock ", os.Getpid())
	holder := concurrency.NewMutex(must(concurrency.NewSession(connect())), name)
	waiter := concurrency.NewMutex(must(concurrency.NewSession(connect())), name)
	return func() []time.Duration {
		check(holder.Lock(ctx))
		acquired := make(chan time.Time)
		go func() {
			check(waiter.Lock(ctx))
			acquired <- time.Now()
		}()
		time.Sleep(pause)
		released := time.Now()
		check(holder.Unlock(ctx))
		delay := (<-acquired).Sub(released)
		check(waiter.Unlock(ctx))
		return []time.Duration{delay}
	}
}

func choose(name string, sizes []int) step {
	switch name {
	case "watch":
		return watch(sizes[0], sizes[1], sizes[2])
	case "lock":
		return lock(sizes[0])
	case "put":
		client, value := connect(), strings.Repeat("x", sizes[0])
		return timed(func() { must(client.Put(ctx, "value", value)) })
	case "list":
		client := connect()
		return timed(func() {
			if found := len(must(client.Get(ctx, "old ", etcd.WithPrefix())).Kvs); found != sizes[0] {
				log.Fatalf("listed %d keys instead of %d", found, sizes[0])
			}
		})
	case "connect":
		return timed(func() {
			client := connect()
			must(client.Get(ctx, "old 0000000"))
			check(client.Close())
		})
	}
	log.Fatalf("there is no measurement %q", name)
	return nil
}

func main() {
	var sizes []int
	for _, argument := range os.Args[4:] {
		sizes = append(sizes, must(strconv.Atoi(argument)))
	}
	next := choose(os.Args[3], sizes)
	next() // It warms up.
	end := time.Now().Add(must(time.ParseDuration(os.Args[2] + "s")))
	samples := next()
	for time.Now().Before(end) {
		samples = append(samples, next()...)
	}
	slices.Sort(samples)
	fmt.Println(samples[len(samples)/2].Seconds())
}
