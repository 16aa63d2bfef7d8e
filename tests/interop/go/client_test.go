package main

import (
	"encoding/hex"
	"os"
	"testing"
)

func TestTheClientSignsTheVector(t *testing.T) {
	payload := map[string]any{"containers": []string{}, "mass_g": 45_000_000}
	nonce := []byte{0, 1, 2, 3, 4, 5}

	signed := loadKey(os.Getenv("KEY")).statement("escort.load", "26KZ000000000001J9", payload, nonce, 1795000000)

	if hex.EncodeToString(signed) != os.Getenv("EXPECTED") {
		t.Fatalf("got %x", signed)
	}
}
