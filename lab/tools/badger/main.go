// Command badger keeps a Badger store open, for the tests of locked folders.
//
// It prints "open" or the error. It then stores each line of its input as a
// key, and answers with the number of keys.
package main

import (
	"bufio"
	"fmt"
	"log"
	"os"

	"github.com/dgraph-io/badger/v4"
)

func count(store *badger.DB) (keys int) {
	reading := store.NewTransaction(false)
	defer reading.Discard()
	each := reading.NewIterator(badger.DefaultIteratorOptions)
	defer each.Close()
	for each.Rewind(); each.Valid(); each.Next() {
		keys++
	}
	return keys
}

func main() {
	options := badger.DefaultOptions(os.Args[1]).WithLogger(nil).WithSyncWrites(true)
	store, err := badger.Open(options.WithValueLogFileSize(1 << 20).WithMemTableSize(8 << 20))
	if err != nil {
		fmt.Printf("%q\n", err)
		return
	}
	defer store.Close()
	fmt.Println("open")
	for lines := bufio.NewScanner(os.Stdin); lines.Scan(); {
		put := func(change *badger.Txn) error { return change.Set([]byte(lines.Text()), nil) }
		if err := store.Update(put); err != nil {
			log.Fatal(err)
		}
		fmt.Println(count(store))
	}
}
