// The clients of compare.py. The program fills a database, prints "ready", waits for a line of input, runs one
// workload, and prints its figures as JSON. After another line of input it checks the workload's invariant.
package main

import (
	"bufio"
	"encoding/json"
	"flag"
	"fmt"
	"log"
	"math/rand/v2"
	"os"
	"strings"
	"sync"
	"sync/atomic"
	"time"
)

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

// Figures describe one run. InTime counts the commits before the run's end, and Commits also those after.
type Figures struct {
	Commits, InTime, Attempts int64
	BystanderMs               []float64
}

func measure(transact Transact, workload Workload, clients int, pause, duration time.Duration) (figures Figures) {
	deadline := time.Now().Add(duration)
	var running sync.WaitGroup
	for range clients {
		running.Go(func() {
			for {
				number := atomic.AddInt64(&figures.Commits, 1)
				transact(func(run Run) {
					atomic.AddInt64(&figures.Attempts, 1)
					runAndPause := func(statement Statement, arguments ...int64) int64 {
						value := run(statement, arguments...)
						time.Sleep(pause)
						return value
					}
					workload.Transaction(runAndPause, number, rand.New(rand.NewPCG(uint64(number), 1)))
				})
				if time.Now().After(deadline) {
					return
				}
				atomic.AddInt64(&figures.InTime, 1)
			}
		})
	}
	for begun := time.Now(); begun.Before(deadline); begun = time.Now() {
		transact(func(run Run) { run(raise.On("bystander"), rand.Int64N(rows["bystander"])) })
		figures.BystanderMs = append(figures.BystanderMs, time.Since(begun).Seconds()*1000)
		time.Sleep(20 * time.Millisecond)
	}
	running.Wait()
	return figures
}

func main() {
	clients := flag.Int("clients", 32, "")
	pause := flag.Duration("pause", 0, "after each statement")
	duration := flag.Duration("duration", time.Second, "")
	flag.Parse()
	workload, isKnown := workloads[flag.Arg(1)]
	if !isKnown {
		log.Fatal("usage: transactions [options] URI WORKLOAD")
	}
	open := openBolt
	if strings.HasPrefix(flag.Arg(0), "postgres") {
		open = openPostgres
	}
	transact := open(flag.Arg(0), *clients+1)
	fill(transact)
	input := bufio.NewScanner(os.Stdin)
	fmt.Println("ready")
	input.Scan()
	check(json.NewEncoder(os.Stdout).Encode(measure(transact, workload, *clients, *pause, *duration)))
	input.Scan()
	transact(func(run Run) {
		if !workload.IsConsistent(run) {
			log.Fatal("the workload's invariant is broken")
		}
	})
}
