// Signs the test vector of docs/guides/other-languages.md, and reads the certificate that is named. It verifies nothing.
package main

import (
	"crypto/ed25519"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"os"
	"slices"

	"github.com/fxamacker/cbor/v2"
)

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func encode(value any) []byte {
	return must(must(cbor.CoreDetEncOptions().EncMode()).Marshal(value))
}

func decode(data []byte) (items []any) {
	if err := cbor.Unmarshal(data, &items); err != nil {
		panic(err)
	}
	return items
}

func main() {
	// A real program reads its key from a file, takes the nonce from crypto/rand, and the time from its clock.
	key := ed25519.NewKeyFromSeed(must(hex.DecodeString("000102030405060708090a0b0c0d0e0f101112131415161718191a1b1c1d1e1f")))
	genesis := must(hex.DecodeString("202122232425262728292a2b2c2d2e2f303132333435363738393a3b3c3d3e3f"))
	nonce, now, subject := []byte{0, 1, 2, 3, 4, 5}, 1795000000, "26KZ000000000001J9"

	kid := sha256.Sum256(encode(map[int]any{1: 1, -1: 6, -2: []byte(key.Public().(ed25519.PublicKey))}))
	payload := encode(map[string]any{"containers": []string{}, "mass_g": 45_000_000})
	tag := sha256.Sum256(slices.Concat([]byte("comity.binding.v1"), genesis, nonce, []byte(subject)))
	cti := slices.Concat([]byte{0xc0, 0xb1, 0x7d, 0x01}, nonce, tag[:6])
	claims := map[int]any{1: "kz/bakhty/gate-1", 2: subject, 6: now, 7: cti}
	header := encode(map[int]any{1: -8, 3: "application/comity.escort.load.v1+cbor", 4: kid[:], 15: claims})
	signature := ed25519.Sign(key, encode([]any{"Signature1", header, []byte{}, payload}))
	fmt.Printf("%x\n", encode(cbor.Tag{Number: 18, Content: []any{header, map[int]any{}, payload, signature}}))

	certificate := decode(must(os.ReadFile(os.Args[1])))
	record := decode(certificate[5].([]any)[0].([]byte))
	fmt.Println(record[1].([]any)[0], record[7].([]any)[0])
}
