// Writes a key with a write id, and reads it. See docs/use/other-languages.md, which has config.json.
//
//	protoc -I proto --go_out=. --go_opt=paths=source_relative --go-grpc_out=. --go-grpc_opt=paths=source_relative proto/cairn/v1/*.proto
//	go run example.go localhost:7400
package main

import (
	"context"
	_ "embed"
	"fmt"
	"log"
	"math/rand"
	"os"
	"time"

	cairn "example.com/app/cairn/v1"
	"google.golang.org/grpc"
	"google.golang.org/grpc/backoff"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/keepalive"
	"google.golang.org/grpc/status"
)

//go:embed config.json
var config string

func main() {
	connection, err := grpc.NewClient("dns:///"+os.Args[1],
		grpc.WithTransportCredentials(insecure.NewCredentials()),
		grpc.WithDefaultServiceConfig(config),
		grpc.WithConnectParams(grpc.ConnectParams{
			Backoff:           backoff.Config{BaseDelay: 100 * time.Millisecond, Multiplier: 1.6, Jitter: 0.2, MaxDelay: time.Second},
			MinConnectTimeout: 2 * time.Second,
		}),
		grpc.WithKeepaliveParams(keepalive.ClientParameters{Time: 10 * time.Second, Timeout: 3 * time.Second}))
	if err != nil {
		log.Fatal(err)
	}
	defer connection.Close()
	kv := cairn.NewKvClient(connection)
	ctx, cancel := context.WithTimeout(context.Background(), 10*time.Second)
	defer cancel()
	key := []byte("greeting")
	before, err := kv.Get(ctx, &cairn.GetRequest{Key: key})
	if err != nil {
		log.Fatal(err)
	}
	id := &cairn.WriteId{ClientId: rand.Uint64() | 1, Sequence: 1, SeenOffset: before.GetHeader().GetOffset()}
	for id.Attempt = 1; ; id.Attempt++ {
		_, err = kv.Put(ctx, &cairn.PutRequest{Key: key, Value: []byte("hello"), WriteId: id})
		if status.Code(err) != codes.Unavailable {
			break
		}
		time.Sleep(50 * time.Millisecond)
	}
	if err != nil {
		log.Fatal(err)
	}
	answer, err := kv.Get(ctx, &cairn.GetRequest{Key: key})
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println(string(answer.GetValue().GetData()))
}
