package demo

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/entente-sync/entente/connectors/sim/simkit"
	"github.com/entente-sync/entente/connectors/sim/simulators"
)

// OneWay is a ticket simulator at Acme whose tickets are posted to a write-only
// simulator, such as Slack, at Globex. It is used like a [Pair].
type OneWay struct {
	*host
	source, sink *pairSide
}

// oneWayTickets are the tickets that a OneWay starts with.
var oneWayTickets = []seedTicket{
	{0, fieldMap{"title": "Export times out for large accounts"}, "It fails above 50,000 rows."},
	{0, fieldMap{"title": "Add a dark theme"}, ""},
}

// IsSink reports whether name is the simulator of a write-only system.
func IsSink(name string) bool {
	return slices.ContainsFunc(simulators.Sinks(), func(d simkit.Definition) bool { return d.Name == name })
}

// OpenOneWay is like [OpenPair], for a ticket simulator followed by a write-only one.
func OpenOneWay(ctx context.Context, cfg Config, names [2]string) (*OneWay, error) {
	if IsSink(names[0]) {
		return nil, fmt.Errorf("%w: %s is write-only, so name a ticket system first, as in jira,%[2]s", ErrSystem, names[0])
	}
	p, err := openSides(ctx, cfg, names)
	if err != nil {
		return nil, err
	}
	o := &OneWay{host: p.host, source: p.sides[0], sink: p.sides[1]}
	o.page.Gap, o.page.Globex.ReadOnly = nil, true
	if err := p.seed(oneWayTickets); err != nil {
		return nil, errors.Join(err, o.Close())
	}
	err = o.serveTour(false, "Create a ticket at Acme. Globex's channel lists its message.",
		"Edit the ticket, or add a comment. Open the message to see the replies in its thread.")
	if err != nil {
		return nil, errors.Join(err, o.Close())
	}
	return o, nil
}
