package upcmd

import (
	"fmt"
	"net"
	"os"
	"strconv"
	"strings"

	"github.com/entente-sync/entente/cmd/entente/cli/cmdutil"
	hubconfig "github.com/entente-sync/entente/hub/config"
	"github.com/entente-sync/entente/proto/adminrpc"
	"github.com/entente-sync/entente/proto/platform/atomicfile"
	"github.com/entente-sync/entente/proto/platform/yamlfile"
)

// preferredPort is where the hub listens, unless it is in use at the first run.
const preferredPort = 7443

func loopback(port int) string { return net.JoinHostPort("127.0.0.1", strconv.Itoa(port)) }

func checkFree(address string) error {
	l, err := net.Listen("tcp", address)
	if err != nil {
		return err
	}
	return l.Close()
}

// newAddress returns the address of a new hub.
func (u *up) newAddress() (string, error) {
	if u.hubPort != 0 {
		return loopback(u.hubPort), nil
	}
	address := loopback(preferredPort)
	err := checkFree(address)
	// Ports that the system assigns by itself could be taken by any connection at the next run.
	for port := 7543; err != nil && port < 7643; port++ {
		address = loopback(port)
		err = checkFree(address)
	}
	return address, err
}

// preparePort applies --hub-port, and returns an error if the hub's port is in use.
func (u *up) preparePort() error {
	loaded, err := hubconfig.LoadHub(u.path(hubFile), u.log, cmdutil.NewRegistry())
	if err != nil {
		return err
	}
	host, old, _ := net.SplitHostPort(loaded.Agents) // LoadHub has checked it
	port := old
	if u.hubPort != 0 {
		port = strconv.Itoa(u.hubPort)
	}
	listen := net.JoinHostPort(host, port)
	if err := checkFree(listen); err != nil {
		return adminrpc.Unavailablef("start.listen", "the hub cannot use port %s: %v", port, err).
			WithHint("stop the program that uses it, or run entente up --hub-port PORT; partners who have joined still need to reach the hub at the old port")
	}
	if port == old {
		return nil
	}
	// The hub's file comes last, so that the same command completes the change after a crash.
	follow := strings.NewReplacer(strconv.Quote(net.JoinHostPort("127.0.0.1", old)), strconv.Quote(loopback(u.hubPort)))
	if err := u.editFile(cmdutil.AgentFile, func(text string) (string, error) { return follow.Replace(text), nil }); err != nil {
		return err
	}
	return u.editFile(hubFile, func(text string) (string, error) {
		return yamlfile.Set(follow.Replace(text), strconv.Quote(listen), "listen", "agents")
	})
}

func (u *up) editFile(name string, edit func(string) (string, error)) error {
	text, err := os.ReadFile(u.path(name))
	if err != nil {
		return err
	}
	edited, err := edit(string(text))
	if err != nil {
		return fmt.Errorf("%s: %w", u.path(name), err)
	}
	return atomicfile.Rewrite(u.path(name), []byte(edited))
}
