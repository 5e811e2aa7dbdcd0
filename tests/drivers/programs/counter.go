// Four clients raise a counter once for each key. Prints each key with the value that it got, and "again" whenever the
// driver has left a repetition to the program.
package main

import (
	"context"
	"fmt"
	"log"
	"os"
	"strconv"
	"sync"

	"github.com/neo4j/neo4j-go-driver/v6/neo4j"
)

const raise = "MATCH (c:Counter) SET c.value = c.value + $by.step RETURN c.value"

func check[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}

func count(ctx context.Context, session neo4j.Session, key string) (any, error) {
	work := func(tx neo4j.ManagedTransaction) (any, error) {
		result, err := tx.Run(ctx, raise, map[string]any{"by": map[string]any{"step": 1, "key": key}})
		if err != nil {
			return nil, err
		}
		record, err := result.Single(ctx)
		if err != nil {
			return nil, err
		}
		return record.Values[0], nil
	}
	for tries := 1; ; tries++ {
		value, err := session.ExecuteWrite(ctx, work, neo4j.WithTxMetadata(map[string]any{"graft.idempotencyKey": key}))
		if !neo4j.IsConnectivityError(err) || tries == 10 {
			return value, err
		}
		fmt.Println("again")
	}
}

func main() {
	ctx, keys := context.Background(), check(strconv.Atoi(os.Args[1]))
	login := neo4j.BasicAuth(os.Getenv("GRAFT_USER"), os.Getenv("GRAFT_PASSWORD"), "")
	driver := check(neo4j.NewDriver(os.Getenv("GRAFT_URI"), login))
	defer driver.Close(ctx)
	var clients sync.WaitGroup
	for first := range 4 {
		clients.Add(1)
		go func() {
			defer clients.Done()
			session := driver.NewSession(ctx, neo4j.SessionConfig{})
			defer session.Close(ctx)
			for number := first; number < keys; number += 4 {
				key := fmt.Sprint("key-", number)
				fmt.Println(key, check(count(ctx, session, key)))
			}
		}()
	}
	clients.Wait()
}
