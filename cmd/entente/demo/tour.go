package demo

import (
	"fmt"
	"io"

	"github.com/entente-sync/entente/crdt"
)

// companyNames are the display names of sites.
var companyNames = map[crdt.Site]string{"acme": "Acme", "globex": "Globex"}

// openSide adds a company to the start page, and opens its agent.
func (h *host) openSide(site crdt.Site, s *tourSide, setUp webhookSetup) error {
	s.Site, s.Company, s.Socket, s.File = string(site), companyNames[site], h.socket(site), h.agentFile(site)
	if site == sites[0] {
		h.page.Acme = s
	} else {
		h.page.Globex = s
	}
	return h.openAgent(site, s.Connection, setUp)
}

// serveTour serves the start page. The systems must have their initial records.
func (h *host) serveTour(guided bool, hints ...string) error {
	listener, err := listen(h.cfg.Ports.Page)
	if err != nil {
		return fmt.Errorf("start page: %w", err)
	}
	h.URL = "http://" + listener.Addr().String()
	c := h.page
	c.URL, c.Dir, c.Metrics, c.Hub = h.URL, h.Dir, h.Metrics, tourHub{Address: h.HubAddress, Socket: h.hubSocket()}
	if c.Unpaired = h.cfg.Unpaired; c.Unpaired {
		c.Gap = nil
	} else {
		c.Guided, c.Hints = guided, hints
	}
	h.serveOn(listener, newTour(c))
	return nil
}

// Describe prints the address of the start page.
func (h *host) Describe(out io.Writer) error {
	_, err := fmt.Fprintf(out, "Open %s/ to see both systems and both consoles.\n"+
		"The hub and the agents are real; the two systems are simulators. Press Ctrl-C to stop.\n", h.URL)
	return err
}
