//go:build servers

package operate_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/entente-sync/entente/bench/docs/page"
)

// demo is a running "entente dev", whose agent acme is the selected context.
type demo struct {
	pair
	t        *testing.T
	page     *page.Page
	terminal *page.Terminal
	globex   string // the flag that selects Globex's agent
}

// TestAdministratorGuides runs the guides on one demo. Each starts from the state that the previous one leaves.
func TestAdministratorGuides(t *testing.T) {
	t.Parallel()
	p := page.New(t, "docs/guides/holds-and-brakes.md")
	d := &demo{t: t, page: p, terminal: p.Terminal("main")}
	d.runHoldsAndBrakes()
	p.Next("docs/guides/conflicts-and-undo.md")
	d.runConflictsAndUndo()
	p.Next("docs/guides/verify.md")
	p.Run(page.Hooks{"the agents are idle": d.awaitIdle})
	p.Next("docs/guides/change-a-binding.md")
	d.runChangeABinding()
	p.Next("docs/guides/backfill.md")
	p.Run(page.Hooks{"the agents are idle": d.awaitIdle})
	p.Next("docs/guides/erasure.md")
	p.Run(page.Hooks{"a ticket mentions Ann": func() {
		d.tracker.post("/tickets/9", "f-title", "Refund for ann@example.org")
		d.terminal.Await("entente record why T-9 title", `is "Refund`)
		d.awaitIdle()
	}})
	p.Next("docs/guides/link-records.md")
	p.Run(page.Hooks{
		"the agents are idle": d.awaitIdle,
		"continue as Globex": func() {
			d.awaitIdle()
			for _, number := range []string{"T-6", "T-7"} { // Globex's system has other numbers
				p.Set(number, find(t, d.terminal.Run("entente record why "+number+" title"), `of record (\w+)`))
			}
			selectContext(d.terminal, "globex", strings.TrimPrefix(d.globex, " --socket "))
		},
		"the other copy is held": func() { d.terminal.Await("entente holds ls", `record\.merged `) },
	})
}

// selectContext writes a contexts file with one context, and selects it.
func selectContext(terminal *page.Terminal, name string, sockets ...string) {
	const format = "apiVersion: entente/v1\nkind: Contexts\nselected: %[1]s\ncontexts:\n  %[1]s: {agents: [%[2]s]}\n"
	text := fmt.Sprintf(format, name, strings.Join(sockets, ", "))
	terminal.Run(`mkdir -p "$XDG_CONFIG_HOME/entente" && printf %s '` + text + `' > "$XDG_CONFIG_HOME/entente/contexts.yaml"`)
}

// awaitIdle waits until neither agent has an op to send, or a read or write to make.
func (d *demo) awaitIdle() {
	for _, flag := range []string{"", d.globex} {
		d.terminal.Await("entente status"+flag, `(?m)connected +\S+ +\S+ +0 +\d+ +\w+ +\d+ +0 +0 +\d+$`)
	}
}

func (d *demo) awaitNone(list string) { d.terminal.Await("entente "+list+" ls --json", `(?m)^\[\]$`) }

func (d *demo) runHoldsAndBrakes() {
	d.page.Run(page.Hooks{
		"the demo has synced": func() {
			acme, globex := d.page.DemoSides(d.terminal.Process("entente dev"))
			d.pair = newPair(d.t, d.page, acme.Connection.URL, globex.Connection.URL)
			d.globex = " --socket " + globex.Socket
			d.terminal.Await("entente status", `(?m)(connected .* 20 +0 +0 +0$(?s:.*)){2}`)
			selectContext(d.terminal, "demo", acme.Socket)
		},
		"two tickets become urgent": func() {
			d.tracker.post("/tickets/3", "f-priority", "Urgent")
			d.tracker.post("/tickets/4", "f-priority", "Urgent")
		},
		"T-3 is corrected and T-4 is held again": func() {
			d.tracker.post("/tickets/3", "f-priority", "Normal")
			d.terminal.Await("entente record why T-3 priority", `is "normal"`)
			d.awaitIdle()
			d.terminal.Await("entente holds show", `T-4 +priority +value\.unmapped`)
		},
		"a script creates 40 tickets": func() {
			d.awaitNone("holds")
			for i := range 40 { // the limit is 40, and Acme has shared 10
				d.tracker.post("/tickets", "f-title", fmt.Sprint("from a script ", i))
			}
		},
		"a release would work": func() {
			find(d.t, d.terminal.Run("entente brakes release tracker create_out --dry-run"), "would release 10 changes")
		},
		"the tickets are shared": func() {
			d.awaitNone("brakes")
			d.terminal.Await("entente status"+d.globex, `desk +60 +0 +0 `)
		},
	})
}

func (d *demo) runConflictsAndUndo() {
	awaitAtBothSites := func(state string) {
		d.terminal.Await("entente conflicts ls --all", state)
		d.terminal.Await("entente conflicts ls --all"+d.globex, state)
	}
	awaitTitle := func(title string) {
		d.tracker.await(title)
		d.desk.await(title)
		d.awaitIdle()
	}
	d.page.Run(page.Hooks{
		"both sides edit the title": func() {
			d.terminal.Run("entente agent pause tracker")
			d.tracker.post("/tickets/2", "f-title", "Export is slow (Acme)")
			d.terminal.Await("entente status", "tracker is paused")
			d.desk.post(find(d.t, d.desk.list(), `(/tickets/\d+)">Export of invoices`), "f-subject", "Export is slow (Globex)")
			d.terminal.Await("entente record why T-2 title", `is "Export is slow \(Globex\)"`)
			d.terminal.Run("entente agent resume tracker")
			awaitAtBothSites(" open ")
			awaitTitle("Export is slow (Globex)")
			d.page.Set("acme/main/117853162266490#108", find(d.t, d.terminal.Run("entente conflicts ls --json"), `"op": "(.*)"`))
		},
		"the conflict is resolved at both sites": func() {
			awaitAtBothSites(" resolved ")
			awaitTitle("Export is slow (Acme)")
		},
		"the history is short": func() { d.page.Set("as-of 1h", "as-of 1ms") },
	})
	awaitTitle("Export is slow (Globex)") // after the undo
}

func (d *demo) runChangeABinding() {
	awaitRebind := func() {
		d.terminal.Await("entente backfill status tracker", `rebind +done`)
		d.awaitIdle()
	}
	d.page.Run(page.Hooks{
		"T-3 is urgent again": func() {
			d.tracker.post("/tickets/3", "f-priority", "Urgent")
			d.terminal.Await("entente holds show", `T-3 +priority +value\.unmapped`)
			d.awaitIdle()
		},
		"version 2 is in effect": func() {
			awaitRebind()
			d.terminal.Await("entente record why T-3 priority", `is "high"`)
		},
		"version 3 is in effect": awaitRebind,
	})
}

func TestWriteABinding(t *testing.T) {
	t.Parallel()
	p := page.New(t, "docs/guides/write-a-binding.md")
	p.Run(page.Hooks{
		"an urgent ticket with an internal comment": func() {
			tracker := sandbox{t, p, "http://" + p.Address("7811"), "ana@acme.example"}
			tracker.post("/tickets", "f-title", "Export is slow", "f-priority", "Urgent")
			tracker.post("/tickets/1/comments", "body", "Ask legal first", "internal", "1")
		},
	})
}
