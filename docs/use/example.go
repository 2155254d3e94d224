// Counts a visit, and sees the change in a watch. See other-languages.md. Run it next to a copy of proto/, with protoc,
// protoc-gen-go and protoc-gen-go-grpc on the PATH:
//
//	go mod init example.com/app
//	protoc -I proto --go_out=. --go_opt=paths=source_relative --go-grpc_out=. --go-grpc_opt=paths=source_relative proto/cairn/v1/*.proto
//	go mod tidy && go run example.go localhost:7400
package main

import (
	"context"
	"fmt"
	"log"
	"os"
	"time"

	cairn "example.com/app/cairn/v1"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"
)

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}

func main() {
	connection := must(grpc.NewClient(os.Args[1], grpc.WithTransportCredentials(insecure.NewCredentials()),
		grpc.WithDefaultCallOptions(grpc.MaxCallRecvMsgSize(1<<30)))) // the nodes have the limits
	defer connection.Close()
	ctx, cancel := context.WithTimeout(context.Background(), 15*time.Second)
	defer cancel()

	visits := []*cairn.KeyRange{{Prefix: []byte("visits/")}}
	watch := must(cairn.NewChangeFeedClient(connection).Watch(ctx, &cairn.WatchRequest{Ranges: visits}))
	message := must(watch.Recv()) // the watch has begun

	must(cairn.NewKvClient(connection).Increment(ctx, &cairn.IncrementRequest{Key: []byte("visits/home"), Delta: 1}))

	for len(message.Changes) == 0 {
		message = must(watch.Recv())
	}
	for _, change := range message.Changes {
		fmt.Printf("%s = %s\n", change.Key, change.Value.Data)
	}
}
