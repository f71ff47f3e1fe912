package demo

import (
	"fmt"
	"io"
)

// serveTour serves the start page. The systems must have their initial records.
func (h *Demo) serveTour() error {
	listener, err := listen(h.cfg.Ports.Page)
	if err != nil {
		return fmt.Errorf("start page: %w", err)
	}
	h.URL = "http://" + listener.Addr().String()
	h.Acme, h.Globex = h.sides[0], h.sides[1]
	if h.Unpaired = h.cfg.Unpaired; h.Unpaired {
		h.Gap, h.Guided, h.Hints = nil, false, nil
	}
	h.serveOn(listener, newTour(h.tourConfig, h.sides))
	return nil
}

// Describe prints the address of the start page.
func (h *Demo) Describe(out io.Writer) error {
	_, err := fmt.Fprintf(out, "Open %s/ to see both systems and both consoles.\n"+
		"Entente is real; the two systems are simulators. Press Ctrl-C to stop.\n", h.URL)
	return err
}
