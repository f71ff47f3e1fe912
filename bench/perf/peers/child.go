package main

import (
	"encoding/json"
	"fmt"
	"os"
	"strconv"
)

const envChild = "ENTENTE_PEERS_CHILD"

// node configures a child process that runs one of three embedded servers.
type node struct {
	Kind       string // "etcd" or "nats"
	Number     int
	Clients    []int // client ports of all nodes
	Peers      []int // peer ports of all nodes
	SyncAlways bool
}

func (n node) name() string { return "n" + strconv.Itoa(n.Number+1) }

// runIfChild returns at once in the parent. In a child process it runs the node and never returns.
func runIfChild() {
	text := os.Getenv(envChild)
	if text == "" {
		return
	}
	var n node
	err := json.Unmarshal([]byte(text), &n)
	if err == nil {
		switch n.Kind {
		case "etcd":
			err = etcdNode(n)
		case "nats":
			err = natsNode(n)
		default:
			err = fmt.Errorf("unknown kind %q", n.Kind)
		}
	}
	fmt.Fprintln(os.Stderr, "peers:", err)
	os.Exit(1)
}

// startThree starts three nodes, each in its own process, and returns their client ports.
func (t *trial) startThree(kind string, syncAlways bool) (clients []int) {
	ports := t.freePorts(6)
	self, err := os.Executable()
	t.Must(err)
	n := node{Kind: kind, Clients: ports[:3], Peers: ports[3:], SyncAlways: syncAlways}
	for i := range 3 {
		n.Number = i
		text, _ := json.Marshal(n) // it has only texts and numbers
		t.start(n.name(), envChild+"="+string(text), self)
	}
	return ports[:3]
}
