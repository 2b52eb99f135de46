// A client of a key-value server over HTTP, for Whitewater: JSON lines on standard input and output.
//
//	GET  /kv/KEY                                         -> {"value": TEXT or null}
//	PUT  /kv/KEY      {"value": TEXT}                    -> {}
//	POST /kv/KEY/cas  {"old": TEXT or null, "new": TEXT} -> {"swapped": BOOL}
//
// It needs only the standard library: go build client.go
package main

import (
	"bufio"
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"os"
	"strconv"
	"time"
)

type node struct {
	Name    string `json:"name"`
	Address string `json:"address"`
}

// asked is a line from the harness.
type asked struct {
	Type      string          `json:"type"`
	ID        uint64          `json:"id"`
	Client    int             `json:"client"`
	TimeoutMS int             `json:"timeout_ms"`
	Nodes     []node          `json:"nodes"`
	F         string          `json:"f"`
	Key       string          `json:"key"`
	Value     json.RawMessage `json:"value"`
}

// answer is a line to the harness.
type answer struct {
	Type  string `json:"type"`
	ID    uint64 `json:"id"`
	Value any    `json:"value"`
	Error string `json:"error,omitempty"`
	Node  string `json:"node,omitempty"`
}

// failed means that the operation did not and never will take effect. Any other error means that
// the outcome is unknown.
type failed struct{ why string }

func (f failed) Error() string { return f.why }

type client struct {
	node node
	http http.Client
}

func newClient(opened asked) *client {
	// Use one connection per request, so a late response cannot be mistaken for another. This also
	// prevents automatic retries, which Go makes only on reused connections.
	transport := &http.Transport{DisableKeepAlives: true}
	return &client{
		// Clients spread over the nodes, and each stays with its own.
		node: opened.Nodes[opened.Client%len(opened.Nodes)],
		http: http.Client{
			Transport: transport,
			Timeout:   time.Duration(opened.TimeoutMS) * time.Millisecond,
			// A failure to reach a redirect's target would say nothing about the first request.
			CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
		},
	}
}

// request sends one request, once, and puts the answer into found.
func (c *client) request(method, path string, body, found any) error {
	text := []byte{}
	if body != nil {
		var err error
		if text, err = json.Marshal(body); err != nil {
			return failed{err.Error()}
		}
	}
	// No GetBody: without it nothing can be sent a second time.
	request, err := http.NewRequest(method, "http://"+c.node.Address+path, io.NopCloser(bytes.NewReader(text)))
	if err != nil {
		return failed{err.Error()}
	}
	request.ContentLength = int64(len(text))
	if body == nil {
		request.Body = http.NoBody
	}
	response, err := c.http.Do(request)
	if err != nil {
		var dial *net.OpError
		if errors.As(err, &dial) && dial.Op == "dial" {
			// The connection failed, so nothing was sent.
			return failed{err.Error()}
		}
		return err
	}
	defer response.Body.Close()
	content, err := io.ReadAll(response.Body)
	if err != nil {
		return err
	}
	if response.StatusCode == http.StatusOK {
		return json.Unmarshal(content, found)
	}
	// A missing key is an observation: it is how lost data looks.
	if response.StatusCode == http.StatusNotFound && method == "GET" {
		return nil
	}
	// Only the server knows whether an error is definite. This one reports it.
	var refusal struct {
		Error    string `json:"error"`
		Definite bool   `json:"definite"`
	}
	if json.Unmarshal(content, &refusal) == nil && refusal.Definite {
		return failed{refusal.Error}
	}
	return fmt.Errorf("answer %d: %.200s", response.StatusCode, content)
}

func text(number *int64) *string {
	if number == nil {
		return nil
	}
	text := strconv.FormatInt(*number, 10)
	return &text
}

func (c *client) invoke(line asked) (any, error) {
	path := "/kv/" + url.PathEscape(line.Key)
	switch line.F {
	case "read":
		var found struct{ Value *string }
		if err := c.request("GET", path, nil, &found); err != nil || found.Value == nil {
			return nil, err
		}
		return strconv.ParseInt(*found.Value, 10, 64)
	case "write":
		var value *int64
		if err := json.Unmarshal(line.Value, &value); err != nil {
			return nil, failed{err.Error()}
		}
		return nil, c.request("PUT", path, map[string]any{"value": text(value)}, &struct{}{})
	case "cas":
		var pair [2]*int64
		if err := json.Unmarshal(line.Value, &pair); err != nil {
			return nil, failed{err.Error()}
		}
		// A mismatch is an observation, not a failure.
		var found struct{ Swapped *bool }
		body := map[string]any{"old": text(pair[0]), "new": text(pair[1])}
		if err := c.request("POST", path+"/cas", body, &found); err != nil {
			return nil, err
		}
		if found.Swapped == nil {
			return nil, errors.New("an answer without swapped")
		}
		return *found.Swapped, nil
	}
	return nil, failed{"there is no operation " + line.F}
}

func main() {
	var current *client
	lines := bufio.NewScanner(os.Stdin)
	lines.Buffer(nil, 1<<20)
	out := json.NewEncoder(os.Stdout)
	for lines.Scan() {
		var line asked
		if err := json.Unmarshal(lines.Bytes(), &line); err != nil {
			fmt.Fprintln(os.Stderr, err)
			os.Exit(1)
		}
		said := answer{Type: "ok", ID: line.ID}
		switch line.Type {
		case "close":
			return
		case "open":
			current = newClient(line)
		default:
			value, err := current.invoke(line)
			said.Value, said.Node = value, current.node.Name
			if err != nil {
				said.Type, said.Value, said.Error = "info", nil, err.Error()
				if errors.As(err, &failed{}) {
					said.Type = "fail"
				}
			}
		}
		// Answer each input line with one line, unbuffered.
		if err := out.Encode(said); err != nil {
			os.Exit(1)
		}
	}
}
