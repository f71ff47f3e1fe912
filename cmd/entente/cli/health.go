package cli

import (
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/entente-sync/entente/cmd/entente/cli/cmdutil"
	"github.com/entente-sync/entente/cmd/entente/cli/render"
)

const (
	healthTimeout  = 5 * time.Second
	maxHealthBytes = 64 << 10
)

func newAgentHealth() *cobra.Command {
	var file string
	c := newHealth("agent", &file)
	cmdutil.AddAgentFileFlag(c, &file)
	return c
}

func newHubHealth() *cobra.Command {
	file := cmdutil.DefaultHubFile()
	c := newHealth("hub node", &file)
	cmdutil.AddHubFileFlag(c, &file)
	return c
}

// newHealth returns "entente agent health" or "entente hub health". server is "agent" or "hub node",
// and file is the value of the flag -f, which the caller adds.
func newHealth(server string, file *string) *cobra.Command {
	var live bool
	c := cmdutil.NewCommand("health", "Check that the "+server+" on this machine is ready",
		"Request /readyz from the metrics address in the "+server+"'s configuration. This is a health check for\n"+
			"containers that have no other program. The exit code is 0 if the check passes, and 1 if it fails.")
	c.RunE = func(c *cobra.Command, _ []string) error {
		address, err := cmdutil.MetricsAddress(*file)
		if err != nil {
			return err
		}
		if address == "" && cmdutil.IsUpHub(*file) {
			return render.Usagef("the hub of entente up shares the agent's metrics port; use entente agent health or entente hub status")
		}
		host, port, err := net.SplitHostPort(address)
		if err != nil {
			return render.Usagef("%s has no valid metrics address; add metrics: HOST:PORT, and restart the %s", *file, server)
		}
		if host == "" || net.ParseIP(host).IsUnspecified() {
			host = "127.0.0.1"
		}
		path := "/readyz"
		if live {
			path = "/healthz"
		}
		text, err := probe(c.Context(), "http://"+net.JoinHostPort(host, port)+path)
		if err != nil { // not wrapped, because container engines know only the exit codes 0 and 1
			return fmt.Errorf("the %s fails %s: %s", server, path, render.OneLine(err.Error()))
		}
		return render.Done(c, text, "", nil)
	}
	c.Flags().BoolVar(&live, "live", false, "request /healthz, which passes as long as a restart would not help")
	render.AddOutputFlag(c)
	return c
}

// probe returns the body of a health endpoint. A status other than 200 is an error. It uses no proxy.
func probe(ctx context.Context, url string) (string, error) {
	ctx, cancel := context.WithTimeout(ctx, healthTimeout)
	defer cancel()
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, url, nil)
	if err != nil {
		return "", err
	}
	resp, err := (&http.Transport{DisableKeepAlives: true}).RoundTrip(req)
	if err != nil {
		return "", err
	}
	defer resp.Body.Close()
	body, err := io.ReadAll(io.LimitReader(resp.Body, maxHealthBytes))
	if err != nil {
		return "", err
	}
	text := strings.TrimSpace(string(body))
	if resp.StatusCode != http.StatusOK {
		return "", fmt.Errorf("HTTP %d: %s", resp.StatusCode, text)
	}
	return text, nil
}
