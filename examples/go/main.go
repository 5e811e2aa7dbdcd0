// Counts a meeting of Ada with her friends, exactly once, and reads whom she knows.
package main

import (
	"context"
	"crypto/rand"
	"fmt"
	"log"
	"os"
	"strings"

	"github.com/neo4j/neo4j-go-driver/v6/neo4j"
)

func setting(name, otherwise string) string {
	if value := os.Getenv(name); value != "" {
		return value
	}
	return otherwise
}

func meet(ctx context.Context, name string, friends []string) neo4j.ManagedTransactionWork {
	return func(tx neo4j.ManagedTransaction) (any, error) {
		result, err := tx.Run(ctx, `MERGE (p:Person {name: $name})
			WITH p UNWIND $friends AS friend
			MERGE (f:Person {name: friend}) MERGE (p)-[k:KNOWS]->(f)
			SET k.meetings = coalesce(k.meetings, 0) + 1`,
			map[string]any{"name": name, "friends": friends})
		if err != nil {
			return nil, err
		}
		return result.Consume(ctx)
	}
}

func friendsOf(ctx context.Context, name string) neo4j.ManagedTransactionWork {
	return func(tx neo4j.ManagedTransaction) (any, error) {
		result, err := tx.Run(ctx, "MATCH (:Person {name: $name})-[:KNOWS]->(f) RETURN f.name AS friend ORDER BY friend DESC",
			map[string]any{"name": name})
		if err != nil {
			return nil, err
		}
		var friends []string
		for result.Next(ctx) {
			friends = append(friends, result.Record().Values[0].(string))
		}
		return friends, result.Err()
	}
}

// The driver does not repeat a commit whose answer is lost. With the same key that is safe.
func writeOnce(ctx context.Context, session neo4j.Session, key string, work neo4j.ManagedTransactionWork) (any, error) {
	once := neo4j.WithTxMetadata(map[string]any{"graft.idempotencyKey": key})
	for tries := 1; ; tries++ {
		result, err := session.ExecuteWrite(ctx, work, once)
		if !neo4j.IsConnectivityError(err) || tries == 10 {
			return result, err
		}
	}
}

func run(ctx context.Context) error {
	auth := neo4j.BasicAuth(setting("GRAFT_USER", "admin"), setting("GRAFT_PASSWORD", "73@TuGraph"), "")
	driver, err := neo4j.NewDriver(setting("GRAFT_URI", "neo4j://127.0.0.2:7687"), auth)
	if err != nil {
		return err
	}
	defer driver.Close(ctx)
	session := driver.NewSession(ctx, neo4j.SessionConfig{DatabaseName: "default"})
	defer session.Close(ctx)

	if _, err := writeOnce(ctx, session, rand.Text(), meet(ctx, "Ada", []string{"Grace", "Edsger"})); err != nil {
		return err
	}
	friends, err := session.ExecuteRead(ctx, friendsOf(ctx, "Ada"))
	if err != nil {
		return err
	}
	fmt.Println("Ada knows", strings.Join(friends.([]string), ", "))
	return nil
}

func main() {
	if err := run(context.Background()); err != nil {
		log.Fatal(err)
	}
}
