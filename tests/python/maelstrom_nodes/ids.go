// A unique-ids node with a goroutine for each request. With an argument it leaves its own name out
// of the ids.
package main

import (
	"encoding/json"
	"fmt"
	"os"
	"sync"
)

type message struct {
	Src  string         `json:"src"`
	Dest string         `json:"dest"`
	Body map[string]any `json:"body"`
}

var output sync.Mutex

func answer(request message, count int) {
	id := fmt.Sprint(request.Dest, "-", count)
	if len(os.Args) > 1 {
		id = fmt.Sprint(count)
	}
	body := map[string]any{
		"type":        fmt.Sprint(request.Body["type"], "_ok"),
		"in_reply_to": request.Body["msg_id"],
		"id":          id,
	}
	output.Lock()
	defer output.Unlock()
	if err := json.NewEncoder(os.Stdout).Encode(message{request.Dest, request.Src, body}); err != nil {
		panic(err)
	}
}

func main() {
	input := json.NewDecoder(os.Stdin)
	for count := 0; ; count++ {
		var request message
		if input.Decode(&request) != nil {
			return
		}
		go answer(request, count)
	}
}
