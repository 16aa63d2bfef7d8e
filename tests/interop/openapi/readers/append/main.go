// Appends a signed event and fetches its movement's certificate with the generated client.
package main

import (
	"context"
	"fmt"
	"io"
	"log"
	"os"

	"reader/gateway"
)

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func main() {
	configuration := gateway.NewConfiguration()
	configuration.Servers = gateway.ServerConfigurations{{URL: os.Getenv("GATEWAY")}}
	client := gateway.NewAPIClient(configuration)
	signedIn := context.WithValue(context.Background(), gateway.ContextAccessToken, os.Getenv("TOKEN"))
	statement, err := os.Open(os.Args[2])
	check(err)
	_, _, err = client.StatementsAPI.SubmitStatements(signedIn).Body(statement).Wait("final").Execute()
	check(err)
	certificate, _, err := client.FormatsAPI.GetCertificate(signedIn, os.Args[1]).Execute()
	check(err)
	data, err := io.ReadAll(certificate)
	check(err)
	check(os.WriteFile(os.Args[3], data, 0o600))
	fmt.Println(os.Args[1])
}
