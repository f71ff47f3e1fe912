//go:build servers && long

package operate_test

import (
	"fmt"
	"regexp"
	"strings"
	"testing"
	"time"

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

// TestAdministratorGuides runs the scenarios of daily work on one demo. Each starts from the state that the previous one leaves.
func TestAdministratorGuides(t *testing.T) {
	t.Parallel()
	p := page.New(t, "bench/docs/operate/testdata/holds-and-brakes.md")
	d := &demo{t: t, page: p, terminal: p.Terminal("main")}
	d.runHoldsAndBrakes()
	p.Next("bench/docs/operate/testdata/conflicts-and-undo.md")
	d.runConflictsAndUndo()
	p.Next("bench/docs/operate/testdata/verify.md")
	p.Run(page.Hooks{"the agents are idle": d.awaitIdle})
	p.Next("bench/docs/operate/testdata/change-a-binding.md")
	d.runChangeABinding()
	p.Next("bench/docs/operate/testdata/backfill.md")
	p.Run(page.Hooks{"the agents are idle": d.awaitIdle})
	p.Next("bench/docs/operate/testdata/erasure.md")
	p.Run(page.Hooks{"a ticket mentions Ann": func() {
		d.edit("OPS-9", "title", "Refund for ann@example.org")
		d.terminal.Await("entente record why OPS-9 title", `is "Refund`)
		d.awaitIdle()
	}})
	p.Next("bench/docs/operate/testdata/link-records.md")
	p.Run(page.Hooks{
		"the agents are idle": d.awaitIdle,
		"continue as Globex": func() {
			d.awaitIdle()
			for _, number := range []string{"OPS-6", "OPS-7"} { // Globex's system has other numbers
				p.Set(number, find(t, d.terminal.Run("entente record why "+number+" title"), `of record (\w+)`))
			}
			selectContext(d.terminal, "globex", strings.TrimPrefix(d.globex, " --socket "))
		},
		"the other copy is held": func() { d.terminal.Await("entente inbox -o wide", `record\.merged `) },
	})
}

// awaitIdle waits until neither agent has an op to send, or a read or write to make.
func (d *demo) awaitIdle() {
	for _, flag := range []string{"", d.globex} {
		d.terminal.Await("entente status --details"+flag, `(?m)connected +\S+ +\S+ +0 +\d+ +\w+ +\d+ +0 +0 +\d+$`)
	}
}

// edit sets one field of a ticket at Acme.
func (d *demo) edit(number, field, text string) {
	d.tracker.Edit(d.tracker.Await(`"Number":"`+number+`"`), page.Fields{field: text})
}

func (d *demo) awaitNone(kind string) {
	d.terminal.Await("entente inbox --kind "+kind+" --json", `(?m)^\[\]$`)
}

func (d *demo) runHoldsAndBrakes() {
	d.page.Run(page.Hooks{
		"the demo has synced": func() {
			acme, globex := d.page.DemoSides(d.terminal.Process("entente dev"))
			d.pair = pair{d.page.SystemAt(acme.Connection.URL), d.page.SystemAt(globex.Connection.URL)}
			d.globex = " --socket " + globex.Socket
			d.terminal.Await("entente status --details", `(?m)(connected .* 4 +0 +0 +0$(?s:.*)){2}`)
			selectContext(d.terminal, "demo", acme.Socket)
		},
		"two tickets get the priority Lowest": func() {
			d.edit("OPS-3", "priority", "Lowest")
			d.edit("OPS-4", "priority", "Lowest")
		},
		"OPS-3 is corrected and OPS-4 is held again": func() {
			d.edit("OPS-3", "priority", "Medium")
			d.terminal.Await("entente record why OPS-3 priority", `is "normal"`)
			d.awaitIdle()
			d.terminal.Await("entente inbox show value.unmapped", `OPS-4 in `)
		},
		"a script creates 48 tickets": func() {
			d.awaitNone("change")
			for i := range 48 { // the limit is 40, and Acme has shared 2
				d.tracker.Create(page.Fields{"title": fmt.Sprint("from a script ", i)})
			}
		},
		"the tickets are shared": func() {
			d.awaitNone("change,approval --all")
			d.terminal.Await("entente status --details"+d.globex, `servicenow +52 +0 +0 `)
		},
	})
}

func (d *demo) runConflictsAndUndo() {
	awaitAtBothSites := func(state string) {
		d.terminal.Await("entente inbox --kind conflict", state)
		d.terminal.Await("entente inbox --kind conflict"+d.globex, state)
	}
	awaitTitle := func(title string) {
		d.tracker.Await(`"title":"` + regexp.QuoteMeta(title))
		d.desk.Await(`"title":"` + regexp.QuoteMeta(title))
		d.awaitIdle()
	}
	d.page.Run(page.Hooks{
		"both sides edit the title": func() {
			d.terminal.Run("entente sync pause jira")
			d.edit("OPS-1", "title", "Export is slow (Acme)")
			d.terminal.Await("entente status --details", "jira is paused")
			time.Sleep(time.Second) // the resolution of ServiceNow's times, so that its edit is the later one
			d.desk.Edit(d.desk.Await("Export times out"), page.Fields{"title": "Export is slow (Globex)"})
			d.terminal.Await("entente record why OPS-1 title", `is "Export is slow \(Globex\)"`)
			d.terminal.Run("entente sync resume jira")
			awaitAtBothSites("on both sides at once")
			awaitTitle("Export is slow (Globex)")
		},
		"the conflict is resolved at both sites": func() {
			d.awaitNone("conflict")
			d.awaitNone("conflict" + d.globex)
			awaitTitle("Export is slow (Acme)")
		},
		"the history is short": func() { d.page.Set("as-of 1h", "as-of 1ms") },
	})
	awaitTitle("Export is slow (Globex)") // after the undo
}

func (d *demo) runChangeABinding() {
	awaitRebind := func() {
		d.terminal.Await("entente sync show jira", `update +done`)
		d.awaitIdle()
	}
	d.page.Run(page.Hooks{
		"OPS-3 has the priority Lowest again": func() {
			d.edit("OPS-3", "priority", "Lowest")
			d.terminal.Await("entente inbox show value.unmapped", `OPS-3 in `)
			d.awaitIdle()
		},
		"version 2 is in effect": func() {
			awaitRebind()
			d.terminal.Await("entente record why OPS-3 priority", `is "low"`)
		},
		"version 3 is in effect": awaitRebind,
	})
}
