// As server.c, with a goroutine for each connection.
package main

import (
	"bufio"
	"fmt"
	"net"
	"os"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
)

var (
	defect = os.Args[2]
	lock   sync.Mutex
	count  int64
	value  = "-"
)

//go:noinline
func add(amount int64) int64 {
	if defect == "lost-update" {
		count += amount
		return count
	}
	return atomic.AddInt64(&count, amount)
}

func current() string {
	lock.Lock()
	defer lock.Unlock()
	return value
}

//go:noinline
func swap(expected, next string) int {
	if current() != expected {
		return 0
	}
	lock.Lock()
	defer lock.Unlock()
	if defect != "check-then-act" && value != expected {
		return 0
	}
	value = next
	return 1
}

func serve(connection net.Conn) {
	defer connection.Close()
	for lines := bufio.NewScanner(connection); lines.Scan(); {
		switch words := strings.Fields(lines.Text()); words[0] {
		case "add":
			amount, _ := strconv.ParseInt(words[1], 10, 64)
			fmt.Fprintln(connection, add(amount))
		case "count":
			fmt.Fprintln(connection, atomic.LoadInt64(&count))
		case "swap":
			fmt.Fprintln(connection, swap(words[1], words[2]))
		default:
			fmt.Fprintln(connection, current())
		}
	}
}

func main() {
	listener, err := net.Listen("tcp4", ":"+os.Args[1])
	for err == nil {
		var connection net.Conn
		if connection, err = listener.Accept(); err == nil {
			go serve(connection)
		}
	}
	panic(err)
}
