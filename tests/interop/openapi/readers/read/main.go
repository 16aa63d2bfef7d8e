// Reads a movement with the generated client.
package main

import (
	"context"
	"fmt"
	"log"
	"os"

	"reader/gateway"
)

func main() {
	configuration := gateway.NewConfiguration()
	configuration.Servers = gateway.ServerConfigurations{{URL: os.Getenv("GATEWAY")}}
	client := gateway.NewAPIClient(configuration)
	signedIn := context.WithValue(context.Background(), gateway.ContextAccessToken, os.Getenv("TOKEN"))
	found, _, err := client.RecordsAPI.GetMovement(signedIn, os.Args[1]).Execute()
	if err != nil {
		log.Fatal(err)
	}
	// Also read the lists, whose records are in many states.
	if _, _, err = client.RecordsAPI.ListMovements(signedIn).Execute(); err != nil {
		log.Fatal(err)
	}
	if _, _, err = client.RecordsAPI.ListDeclarations(signedIn).Execute(); err != nil {
		log.Fatal(err)
	}
	fmt.Println(found.Record.Mrn, found.Record.Planned.TimeMs)
}
