// A ledger in bbolt, served over HTTP at the port that the argument names.
package main

import (
	"bytes"
	"encoding/json"
	"fmt"
	"log"
	"net/http"
	"os"
	"strconv"

	bolt "go.etcd.io/bbolt"
)

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}

func bucket(tx *bolt.Tx, name string) *bolt.Bucket {
	return must(tx.CreateBucketIfNotExists([]byte(name)))
}

func main() {
	db := must(bolt.Open("ledger.db", 0o600, nil))
	// The answer follows the commit.
	handle := func(path string, work func(tx *bolt.Tx, argument string) any) {
		http.HandleFunc(path, func(w http.ResponseWriter, r *http.Request) {
			tx := must(db.Begin(true))
			result := work(tx, r.URL.RawQuery)
			w.Write(must(json.Marshal(must(result, tx.Commit()))))
		})
	}
	handle("/add", func(tx *bolt.Tx, id string) any {
		must(bucket(tx, "sum").NextSequence())
		return must(id, bucket(tx, "ledger").Put([]byte(id), bytes.Repeat([]byte(id), 10)))
	})
	handle("/rebuild", func(tx *bolt.Tx, turn string) any {
		bucket(tx, "bulk")
		bulk := bucket(must(tx, tx.DeleteBucket([]byte("bulk"))), "bulk")
		for row := 0; row < 200; row++ {
			must(row, bulk.Put([]byte(fmt.Sprint(row)), bytes.Repeat([]byte(turn), 3*row)))
		}
		return turn
	})
	handle("/read", func(tx *bolt.Tx, _ string) any {
		for err := range tx.Check() {
			log.Fatal(err)
		}
		ids := []int{}
		cursor := bucket(tx, "ledger").Cursor()
		for id, _ := cursor.First(); id != nil; id, _ = cursor.Next() {
			ids = append(ids, must(strconv.Atoi(string(id))))
		}
		return map[string]any{"ids": ids, "sum": bucket(tx, "sum").Sequence()}
	})
	log.Fatal(http.ListenAndServe("127.0.0.1:"+os.Args[1], nil))
}
