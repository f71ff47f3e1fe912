package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"maps"
	"net/http"
	"net/http/httptest"
	"os"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"text/tabwriter"
	"time"

	"github.com/entente-sync/entente/agent/run/spec"
	"github.com/entente-sync/entente/bench/rig"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sim/githubsim"
	"github.com/entente-sync/entente/connectors/sim/simkit"
	"github.com/entente-sync/entente/connectors/sim/simulators"
)

const (
	outageDuration = 20 * time.Second
	// secondRound is when users make further changes during an outage.
	secondRound = 12 * time.Second
	// maxRecovery is the target for the time from the end of an outage until all changes have arrived.
	maxRecovery = spec.DefaultPoll + 30*time.Second
	// ticketsPerOutage has one ticket for each side and each round of changes.
	ticketsPerOutage = 4
)

// recoveryAllowances has the time by which a simulator may exceed maxRecovery because of its vendor's API.
var recoveryAllowances = map[string]struct {
	extra  time.Duration
	reason string
}{
	"zendesk": {time.Minute + 7*time.Second, "the export withholds the last minute, and its limit allows a poll only every 12 s"},
}

func recoveryLimit(name string) time.Duration { return maxRecovery + recoveryAllowances[name].extra }

// An outage is what the agent of one system gets instead of the API's responses.
type outage struct {
	name   string
	status int         // 0 means that the agent is stopped instead
	kind   simkit.Kind // of the calls that fail; "" means all
	body   string
}

func outages() []outage {
	const denial = `{"message": "Forbidden"}`
	return []outage{
		{"403 on writes", http.StatusForbidden, simkit.KindWrite, denial},
		{"403 on everything", http.StatusForbidden, "", denial},
		{"404 on every path", http.StatusNotFound, "", "<html><body><h1>404 Not Found</h1></body></html>"},
		{"JSON 404 on every path", http.StatusNotFound, "", `{"message": "no route matched"}`},
		{"HTML 503", http.StatusServiceUnavailable, "", "<html><body><h1>503 Service Unavailable</h1></body></html>"},
		{name: "restart"},
	}
}

// recovery is the result of one outage of one connector.
type recovery struct {
	Connector string  `json:"connector"`
	Outage    string  `json:"outage"`
	Seconds   float64 `json:"seconds"`
	// Problem is a change that is missing or doubled, or a hold that alerted.
	Problem string `json:"problem,omitempty"`
}

// account is a connector's object that is opened with a user's credentials.
type account interface {
	connectors.Source
	connectors.Sink
}

// gateway is a simulator behind a proxy that can fail.
type gateway struct {
	*simkit.Server
	outage atomic.Pointer[outage]
	user   account          // for files, if the simulator is no simkit.FileKeeper
	keys   []connectors.Key // of the tickets that both systems have, in the same order
}

func (g *gateway) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	o, response := g.outage.Load(), httptest.NewRecorder()
	if o == nil || o.kind != "" {
		g.Server.ServeHTTP(response, r)
		if o == nil || response.Header().Get(simkit.FaultHeader) == "" {
			maps.Copy(w.Header(), response.Header())
			w.WriteHeader(response.Code)
			_, _ = response.Body.WriteTo(w) // the client may be gone
			return
		}
	}
	w.Header().Set("Content-Type", "text/html")
	if strings.HasPrefix(o.body, "{") {
		w.Header().Set("Content-Type", "application/json")
	}
	w.WriteHeader(o.status)
	_, _ = io.WriteString(w, o.body) // likewise
}

// during calls f while the gateway has the outage o.
func (g *gateway) during(o *outage, f func() error) error {
	g.outage.Store(o)
	defer g.outage.Store(nil)
	if o.kind != "" { // only the simulator knows the kind of a call
		g.SetFaults(simkit.Fault{Type: simkit.FaultGateway, Kind: o.kind})
		defer g.SetFaults()
	}
	return f()
}

func (g *gateway) tickets() (all []simkit.Ticket) {
	g.Use(func(t simkit.Tracker) { all = t.Tickets() })
	return all
}

// titled returns the tickets that have a title.
func (g *gateway) titled(title string) []simkit.Ticket {
	return slices.DeleteFunc(g.tickets(), func(t simkit.Ticket) bool { return t.Fields["title"] != title })
}

// outageBench syncs two simulators of one vendor with the default settings. The second has the outages.
type outageBench struct {
	rig   *rig.Rig
	sides [2]*gateway
	// checks has one function for each change of the current outage. It fails unless that has arrived once.
	checks []func() error
}

// ticketSystems names the simulators of all vendors' ticket systems.
func ticketSystems() []string { return simulators.Names(simulators.All()) }

func isComma(r rune) bool { return r == ',' }

// runOutages runs all outages for each of the named simulators. These run at once, because they mostly wait.
func runOutages(ctx context.Context, names string) ([]recovery, error) {
	var all []simkit.Definition
	for name := range strings.FieldsFuncSeq(names, isComma) {
		d, ok := simulators.Lookup(name)
		if !ok || !slices.Contains(ticketSystems(), name) {
			return nil, fmt.Errorf("cannot interrupt %q; choose from %s", name, strings.Join(ticketSystems(), ", "))
		}
		fmt.Fprintln(os.Stderr, "interrupting", name)
		all = append(all, d)
	}
	results := make([][]recovery, len(all))
	var wg sync.WaitGroup
	for i, d := range all {
		wg.Go(func() {
			var err error
			if results[i], err = measureRecoveries(ctx, d, outages()); err != nil { // the others' results still count
				results[i] = append(results[i], recovery{Connector: d.Name, Outage: "stopped", Problem: err.Error()})
			}
		})
	}
	wg.Wait()
	return slices.Concat(results...), ctx.Err()
}

func measureRecoveries(ctx context.Context, d simkit.Definition, all []outage) (results []recovery, err error) {
	ctx, cancel := context.WithTimeout(ctx, maxRunTime)
	defer cancel()
	dir, err := os.MkdirTemp("", "bench-api-")
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(dir)
	var b outageBench
	var systems [2]rig.System
	var direct [2]string
	for i, company := range []string{"acme", "globex"} {
		b.sides[i] = &gateway{Server: simkit.New(d, simkit.Config{Company: company})}
		defer b.sides[i].Close()
		proxy, server := httptest.NewServer(b.sides[i]), httptest.NewServer(b.sides[i].Server)
		defer proxy.Close()
		defer server.Close()
		b.sides[i].Use(func(t simkit.Tracker) {
			if g, ok := t.(*githubsim.GitHub); ok {
				g.WebURL = proxy.URL
			}
		})
		systems[i], direct[i] = rig.Simulated(d, proxy.URL, spec.DefaultPoll), server.URL
		systems[i].Defaults = true
		if d.Connector == "hubspot" { // otherwise it shares no comments
			systems[i].Scope = map[string]string{"public_notes": "true"}
			maps.Copy(systems[i].Scope, d.Scope)
		}
	}
	log := slog.New(slog.NewTextHandler(os.Stderr, &slog.HandlerOptions{Level: slog.LevelError}))
	if b.rig, err = rig.Start(ctx, dir, log, systems); err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, b.rig.Close()) }()
	for i, g := range b.sides {
		conn, user, err := b.rig.Agents[i].OpenAs(direct[i], d.UserAuth)
		if err != nil {
			return nil, err
		}
		defer conn.Close()
		var ok bool
		if g.user, ok = user.(account); !ok {
			return nil, errors.New("the connector cannot both read and write")
		}
	}
	if err := b.shareTickets(ctx, ticketsPerOutage*len(all)); err != nil {
		return nil, fmt.Errorf("first tickets: %w", err)
	}
	for n, o := range all {
		r, err := b.interrupt(ctx, n, &o)
		if err != nil {
			return results, fmt.Errorf("%s: %w", o.name, err)
		}
		r.Connector = d.Name
		results = append(results, r)
	}
	return results, nil
}

// shareTickets creates tickets, and waits for their copies.
func (b *outageBench) shareTickets(ctx context.Context, tickets int) (err error) {
	for i := 0; i < tickets && err == nil; i++ {
		b.sides[0].Use(func(t simkit.Tracker) {
			_, err = t.Create(map[string]string{"title": fmt.Sprint("Ticket ", i), "description": "The export times out."})
		})
	}
	if err != nil {
		return err
	}
	return rig.Await(ctx, func() error {
		for _, g := range b.sides {
			g.keys = nil
			for i := range tickets {
				found := g.titled(fmt.Sprint("Ticket ", i))
				if len(found) != 1 {
					return fmt.Errorf("ticket %d exists %d times", i, len(found))
				}
				g.keys = append(g.keys, found[0].Key)
			}
		}
		return b.rig.CheckIdle()
	})
}

// interrupt makes changes in both systems during the nth outage, and waits until they have arrived.
func (b *outageBench) interrupt(ctx context.Context, n int, o *outage) (r recovery, err error) {
	b.checks = nil
	for side := range b.sides { // before the outage, which would stop the upload too
		if err := b.attach(ctx, side, ticketsPerOutage*n+side, fmt.Sprintf("outage-%d-side-%d.txt", n, side)); err != nil {
			return r, fmt.Errorf("attach a file: %w", err)
		}
	}
	var alert error
	users := func() error {
		began := time.Now()
		for round, until := range []time.Duration{secondRound, outageDuration} {
			for side := range b.sides {
				if err := b.change(side, ticketsPerOutage*n+2*round+side, fmt.Sprintf("outage %d round %d side %d", n, round, side)); err != nil {
					return err
				}
			}
			time.Sleep(time.Until(began.Add(until)))
		}
		if o.status != 0 {
			alert = b.checkAlerts(ctx)
		}
		return nil
	}
	if o.status == 0 {
		err = b.rig.Agents[1].Interrupt(users)
	} else {
		err = b.sides[1].during(o, users)
	}
	if err != nil {
		return r, err
	}
	ended := time.Now()
	wait, cancel := context.WithTimeout(ctx, 2*recoveryLimit(b.sides[0].Definition.Name))
	defer cancel()
	pending := slices.Clone(b.checks)
	problem := rig.Await(wait, func() (first error) {
		for len(pending) > 0 && first == nil {
			if first = pending[0](); first == nil {
				pending = pending[1:]
			}
		}
		time.Sleep(250 * time.Millisecond) // the checks of files use the API
		return first
	})
	r = recovery{Outage: o.name, Seconds: time.Since(ended).Seconds()}
	if problem == nil {
		problem = rig.Await(ctx, b.rig.CheckIdle) // partner links may follow later
	}
	for i := 0; i < len(b.checks) && problem == nil; i++ { // for duplicates
		problem = b.checks[i]()
	}
	if problem = errors.Join(alert, problem); problem != nil {
		r.Problem = problem.Error()
	}
	return r, ctx.Err()
}

// checkAlerts fails if an agent has a hold that waits for a person.
func (b *outageBench) checkAlerts(ctx context.Context) error {
	for _, a := range b.rig.Agents {
		all, err := a.Admin().Holds(ctx, nil)
		if err != nil {
			return err
		}
		for _, h := range all {
			if !h.Quiet {
				return fmt.Errorf("the hold %s alerted during the outage: %s", h.Code, h.Message)
			}
		}
	}
	return nil
}

// change edits a ticket, comments on it and creates another one, as a user of one side.
func (b *outageBench) change(side, ticket int, text string) (err error) {
	from, to := b.sides[side], b.sides[1-side]
	edited, created, comment := "Edited in "+text, "Created in "+text, "Written in "+text
	from.Use(func(t simkit.Tracker) {
		_, err = t.Create(map[string]string{"title": created, "description": "The import fails too."})
		err = errors.Join(err, t.Edit(from.keys[ticket], map[string]string{"title": edited}), t.Comment(from.keys[ticket], comment))
	})
	b.checks = append(b.checks, func() error {
		if n := len(to.titled(created)); n != 1 {
			return fmt.Errorf("%q has %d copies", created, n)
		}
		found := to.titled(edited)
		if len(found) != 1 {
			return fmt.Errorf("%q has not arrived", edited)
		}
		if copies := slices.DeleteFunc(found[0].Comments, func(c simkit.Comment) bool { return !strings.Contains(c.Text, comment) }); len(copies) != 1 {
			return fmt.Errorf("%q has %d copies", comment, len(copies))
		}
		return nil
	})
	return err
}

// attach adds a file to a ticket as a user of one side, if the binding syncs files.
func (b *outageBench) attach(ctx context.Context, side, ticket int, name string) error {
	from, to := b.sides[side], b.sides[1-side]
	if !b.rig.Agents[side].Binds("attachments") {
		return nil
	}
	b.checks = append(b.checks, func() error {
		names, err := to.fileNames(ctx, to.keys[ticket])
		if copies := slices.DeleteFunc(names, func(other string) bool { return other != name }); len(copies) != 1 {
			return errors.Join(fmt.Errorf("%s has %d copies", name, len(copies)), err)
		}
		return nil
	})
	return from.addFile(ctx, from.keys[ticket], name)
}

// keepFiles calls f if the simulator is a simkit.FileKeeper, and reports whether it is.
func (g *gateway) keepFiles(f func(simkit.FileKeeper)) (ok bool) {
	g.Use(func(t simkit.Tracker) {
		var keeper simkit.FileKeeper
		if keeper, ok = t.(simkit.FileKeeper); ok {
			f(keeper)
		}
	})
	return ok
}

func (g *gateway) addFile(ctx context.Context, key connectors.Key, name string) (err error) {
	if g.keepFiles(func(k simkit.FileKeeper) { err = k.AttachFile(key, simkit.File{Name: name, Content: []byte(name)}) }) {
		return err
	}
	return g.user.Write(ctx, []connectors.Write{{
		Kind: connectors.WriteAddEntry, Key: key, Collection: connectors.Attachments,
		Entry: connectors.EntryInput{Name: name, Media: "text/plain", Bytes: int64(len(name)), Content: strings.NewReader(name)},
	}})[0].Err
}

func (g *gateway) fileNames(ctx context.Context, key connectors.Key) (names []string, err error) {
	if g.keepFiles(func(k simkit.FileKeeper) {
		for _, f := range k.Files(key) {
			names = append(names, string(f.Content)) // which is the name; GitHub changes that
		}
	}) {
		return names, nil
	}
	rec, err := connectors.ReadOne(ctx, g.user, key, connectors.Selection{Collections: []connectors.Collection{connectors.Attachments}})
	for _, e := range rec.Attachments() {
		names = append(names, e.Name)
	}
	return names, err
}

func missedRecoveryTargets(results []recovery) (missed []string) {
	for _, r := range results {
		if r.Problem != "" {
			missed = append(missed, fmt.Sprintf("%s, %s: %s", r.Connector, r.Outage, r.Problem))
		} else if limit := recoveryLimit(r.Connector).Seconds(); r.Seconds > limit {
			missed = append(missed, fmt.Sprintf("%s, %s: the last change took %.0f s, want at most %.0f s", r.Connector, r.Outage, r.Seconds, limit))
		}
	}
	return missed
}

// writeRecoveries prints one row for each connector.
func writeRecoveries(out io.Writer, results []recovery) error {
	if len(results) == 0 {
		return nil
	}
	t := tabwriter.NewWriter(out, 0, 8, 2, ' ', 0)
	fmt.Fprintf(t, "\nSeconds from the end of an outage of %.0f s until all changes have arrived, with the default settings; at most %.0f.\n",
		outageDuration.Seconds(), maxRecovery.Seconds())
	for _, o := range outages() {
		fmt.Fprint(t, "\t", o.name)
	}
	for i, r := range results {
		if i == 0 || results[i-1].Connector != r.Connector {
			fmt.Fprint(t, "\n", r.Connector)
		}
		if r.Problem != "" {
			fmt.Fprint(t, "\tfailed")
		} else {
			fmt.Fprintf(t, "\t%.0f", r.Seconds)
		}
	}
	fmt.Fprintln(t)
	for _, name := range slices.Sorted(maps.Keys(recoveryAllowances)) {
		fmt.Fprintf(t, "An API limit raises the target of %s to %.0f s: %s.\n", name, recoveryLimit(name).Seconds(), recoveryAllowances[name].reason)
	}
	return t.Flush()
}
