package main

import (
	"context"
	"errors"
	"fmt"
	"os"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/neo4j/neo4j-go-driver/v6/neo4j"
	"github.com/neo4j/neo4j-go-driver/v6/neo4j/config"
)

// Transact runs the work in a serializable transaction, and repeats the work after a conflict.
type Transact func(work func(Run))

var background = context.Background()

// attempt returns the first error of the work's statements, and skips the statements after that error.
func attempt(work func(Run), query func(Statement, []int64) (int64, error)) (err error) {
	work(func(statement Statement, arguments ...int64) (value int64) {
		if err == nil {
			value, err = query(statement, arguments)
		}
		return value
	})
	return err
}

// openBolt uses managed transactions, with the driver's default delays between attempts.
func openBolt(uri string, connections int) Transact {
	login := neo4j.BasicAuth(os.Getenv("BOLT_USER"), os.Getenv("BOLT_PASSWORD"), "")
	driver, err := neo4j.NewDriver(uri, login, func(c *config.Config) { c.MaxConnectionPoolSize = connections })
	check(err)
	return func(work func(Run)) {
		session := driver.NewSession(background, neo4j.SessionConfig{DatabaseName: "default"})
		_, err := session.ExecuteWrite(background, func(tx neo4j.ManagedTransaction) (any, error) {
			return nil, attempt(work, func(statement Statement, arguments []int64) (value int64, err error) {
				parameters := make(map[string]any, len(arguments))
				for i, argument := range arguments {
					parameters[fmt.Sprint(i+1)] = argument
				}
				result, err := tx.Run(background, statement.Cypher, parameters)
				if err != nil {
					return 0, err
				}
				for result.Next(background) {
					value = result.Record().Values[0].(int64)
				}
				return value, result.Err()
			})
		})
		check(errors.Join(err, session.Close(background)))
	}
}

// openPostgres retries at once.
func openPostgres(uri string, connections int) Transact {
	pool, err := pgxpool.New(background, fmt.Sprintf("%s?pool_max_conns=%d", uri, connections))
	check(err)
	isConflict := func(err error) bool {
		var refusal *pgconn.PgError
		return errors.As(err, &refusal) && (refusal.Code == "40001" || refusal.Code == "40P01")
	}
	return func(work func(Run)) {
		once := func(tx pgx.Tx) error {
			return attempt(work, func(statement Statement, arguments []int64) (value int64, err error) {
				parameters := make([]any, len(arguments))
				for i, argument := range arguments {
					parameters[i] = argument
				}
				if err = tx.QueryRow(background, statement.SQL, parameters...).Scan(&value); errors.Is(err, pgx.ErrNoRows) {
					return 0, nil
				}
				return value, err
			})
		}
		for {
			if err := pgx.BeginTxFunc(background, pool, pgx.TxOptions{IsoLevel: pgx.Serializable}, once); !isConflict(err) {
				check(err)
				return
			}
		}
	}
}

// fill expects an empty Bolt database, and replaces the schema "public" of PostgreSQL.
func fill(transact Transact) {
	steps := []Statement{{"RETURN 0", "DROP SCHEMA public CASCADE"}, {"RETURN 0", "CREATE SCHEMA public"},
		{"RETURN 0", "CREATE TABLE stay (room bigint, night bigint)"}, {"RETURN 0", "CREATE INDEX ON stay (room, night)"}}
	for table, count := range rows {
		steps = append(steps,
			Statement{"CREATE CONSTRAINT FOR (n:@) REQUIRE n.id IS UNIQUE",
				"CREATE TABLE @ (id bigint PRIMARY KEY, amount bigint) WITH (fillfactor = 70)"}.On(table),
			Statement{fmt.Sprintf("UNWIND range(0, %d) AS id CREATE (:@ {id: id, amount: 0})", count-1),
				fmt.Sprintf("INSERT INTO @ SELECT id, 0 FROM generate_series(0, %d) AS id", count-1)}.On(table))
	}
	for _, step := range steps {
		transact(func(run Run) { run(step) })
	}
}
