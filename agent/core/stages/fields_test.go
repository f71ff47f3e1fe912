package stages_test

import (
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/agent/core/stages"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/crdt/value"
)

func TestReadBack(t *testing.T) {
	normalizes := func(s *facts) { s.Sys.Capabilities.Normalizes = []string{"description"} }
	lowercased := together(helpDesk, updating("description", text("It **Smokes**")), edited("description", text("it **smokes**")), noEvidence)
	scenarios{
		{"a declared normalization", given{lowercased, normalizes}, "settled"},
		{"an undeclared one", given{lowercased}, "settled; emit description=it **smokes**"},
		{"the old value is no form of the written one", given{helpDesk, normalizes, updating("description", text("[smokes]")), unanswered}, "settled; update description=[smokes]"},

		{"a create has stored everything", given{helpDesk, creating}, "settled"},
		{"it has ignored the status", given{helpDesk, synced("status", text("open")), creating, edited("status", value.Null())}, "settled; update status=open"},
		{"it has set the initial one", given{helpDesk, synced("status", text("done")), creating, edited("status", text("new")), noHistory}, "settled; update status=done"},
		{"it has dropped a text", given{helpDesk, creating, edited("description", value.Null())}, "settled; update description=smokes"},

		{"an update has overwritten an equivalent status", given{
			helpDesk, unconditional, updating("status", text("open")), changed(user, 0, "status", text("waiting")), changed(agent, 0, "status", text("open")),
		}, "settled; update status=waiting"},
		{"it has overwritten a normalization", given{
			helpDesk, unconditional, written(70, "description", text("**out**")), updating("description", text("cold")),
			changed(automation, 10, "description", text("__out__")), changed(agent, 0, "description", text("cold")),
		}, "settled"},
	}.runInDetail(t)
}

func TestAutomation(t *testing.T) {
	reverts := func(s *facts) { s.Sys.OnAutomation = model.AutomationRevert }
	scenarios{
		{"it normalizes the agent's write", given{helpDesk, written(3, "description", text("LOUD")), changed(automation, 1, "description", text("loud"))}, ""},
		{"a user edits its result", given{
			helpDesk, written(9, "description", text("LOUD")), changed(automation, 7, "description", text("loud")), alreadyRead,
			func(s *facts) {
				s.editShadow("description", func(sh *shadow.Field) { sh.Observed = shadow.ValuesOf(s.tuple("description", text("loud"))) })
			},
			changed(user, 0, "description", text("loud and clear")),
		}, "emit description=loud and clear"},
		{"it normalizes a write that came with a comment", given{
			helpDesk, written(2, "description", text("**now**")), copied(comment("look")), changed(automation, 1, "description", text("__now__")),
		}, ""},
		{"it normalizes a user's edit that follows a write", given{
			helpDesk, written(6, "description", text("burns")), changed(user, 5, "description", text("**out**")), changed(automation, 3, "description", text("__out__")),
		}, "emit description=__out__"},
		{"a change of labels does not hide that edit", given{
			helpDesk, func(s *facts) {
				s.editShadow("description", func(sh *shadow.Field) { sh.WroteMillis = ago(75).UnixMilli() })
			}, // by the create
			changed(user, 61, "description", text("**out**")), changed(user, 60, "labels", value.List(text("hot"))), changed(automation, 15, "description", text("__out__")),
		}, "emit description=__out__; emit labels[]=hot"},

		{"its reaction to a file is reverted", given{
			helpDesk, reverts, copied(attachment("plan.txt")), changed(automation, 2, "status", text("open")),
		}, "keep open overwritten.automation; update status=new"},
		{"a revert restores the user's choice", given{
			helpDesk, reverts, syncedAs("status", text("open"), text("waiting")), copied(comment("hello")), changed(automation, 2, "status", text("new")),
		}, "keep new overwritten.automation; update status=waiting"},
	}.runInDetail(t)
}

// The agent has resolved a ticket with a comment, and an automation reopens it.
func TestCauseOfAutomation(t *testing.T) {
	resolved := func(secondsAgo int) func(*facts) {
		fixed := comment("Fixed.")
		fixed.At = ago(secondsAgo)
		return together(helpDesk, copied(fixed), written(secondsAgo, "status", text("done")))
	}
	reopens, underOwnAccount := changed(automation, 0, "status", text("open")), comment("not fixed")
	underOwnAccount.Author = agent
	const withComment = "emit status=open; emit entry=not fixed; emit ticket.comments live"
	scenarios{
		{"the agent's comment", given{resolved(15), reopens}, "keep open overwritten.reaction; update status=done"},
		{"a user's comment", given{resolved(15), added(comment("not fixed")), reopens}, withComment},
		{"a comment under the agent's account", given{resolved(15), added(underOwnAccount), reopens}, withComment},
		{"a user's edit", given{resolved(15), changed(user, 0, "title", scanner), reopens}, "emit status=open; emit title=scanner"},
		{"a timer", given{resolved(315), reopens}, "emit status=open"},
	}.runInDetail(t)
}

func TestMappedValues(t *testing.T) {
	renamed := func(s *facts) { delete(s.Rec.Fields, "description") }
	neverSent := func(s *facts) {
		s.Shadow.Fields.Delete("status")
		delete(s.received, s.Key("status"))
	}
	oneWay := together(ticket("", ""), mapped("fields: {title: {field: title, direction: receive}}"), alreadyRead)
	scenarios{
		{"an edit of a one-way field is reported", given{oneWay, written(15, "title", scanner), changed(user, 0, "title", text("mine"))}, "report unsent title"},
		{"the agent's write of it is not", given{oneWay, updating("title", scanner), changed(agent, 0, "title", scanner)}, "settled"},
		{"an edit that stands for the pact's new value", given{helpDesk, received("status", text("open")), changed(user, 0, "status", text("waiting"))}, ""},

		{"a new record with an unmapped status", given{helpDesk, edited("status", text("odd")), unshared}, "link; emit description=smokes; hold status value.unmapped outgoing; emit title=printer; emit ticket live"},
		{"a user empties it", given{helpDesk, neverSent, edited("status", text("odd")), heldEdit("status", "value.unmapped"), changed(user, 0, "status", value.Null())}, "close status"},

		{"a renamed field is not cleared", given{helpDesk, renamed, edited("title", scanner)}, "emit title=scanner"},
		{"it is not written", given{helpDesk, renamed, received("description", text("burns")), received("title", scanner)}, "update title=scanner"},
		{"it is back", given{helpDesk, func(s *facts) { s.Shadow.Partial = true }, received("description", text("burns"))}, "update description=burns"},

		{"a stale number is no delta", given{edited("stock", value.Int(10)), func(s *facts) { s.Rec.Stale = []string{"stock"} }}, "keep 10 overwritten.stale; update stock=5"},
	}.runInDetail(t)
}

func heldEdit(f crdt.Field, code string) func(*facts) {
	return held(model.Hold{Field: f, Code: code, Outgoing: true})
}

// The cases are a text that exceeds the pact's limit, and one that exceeds the op limit only once it is encoded.
func TestOversizeValue(t *testing.T) {
	sizeAndLimit := regexp.MustCompile(`has 655\d\d bytes, limit 65(536|024)`)
	for code, size := range map[string]int{"pact.value": crdt.ValueBytesMax + 1, "op.oversize": crdt.ValueBytesMax} {
		large := together(declared("title", func(f *pact.Field) { f.Type = pact.TypeRichText }), edited("title", text(strings.Repeat("x", size))))
		hold := "hold title " + code + " outgoing"
		scenarios{
			{"it holds one field", given{large, edited("stock", value.Int(7))}, "emit stock=2; " + hold},
			{"it is not overwritten", given{large, heldEdit("title", code), received("title", scanner)}, hold},
			{"it is shortened", given{large, heldEdit("title", code), received("title", scanner), edited("title", text("short"))}, "emit title=short; close title"},
		}.runInDetail(t)
		if h := firstAction[plan.OpenHold](t, syncedRecord(given{large}), sync); !sizeAndLimit.MatchString(h.Message) {
			t.Errorf("the message lacks the size and the limit: %s", h.Message)
		}
	}
}

func TestSets(t *testing.T) {
	element := func(label string) crdt.Field { return crdt.IDKey{}.ElementField("ops", "ticket", "labels", label) }
	labels := func(all ...string) func(*facts) { return edited("labels", connectors.SetOf(all)) }
	red := together(helpDesk, labels("red"), func(s *facts) {
		f := element("red")
		s.Shadow.Fields.Set(f, shadow.Field{Observed: shadow.ValuesOf(model.Tuple{{Name: string(f), Value: text("red")}}), Version: versionOf(s.receive(s.Key(f), text("red")))})
	})
	many := make([]string, plan.MaxSetElements+1)
	for i := range many {
		many[i] = strconv.Itoa(i)
	}
	scenarios{
		{"a partner's label", given{helpDesk, received(element("red"), text("red"))}, `update labels=["red"]`},
		{"a set is never written blindly", given{helpDesk, unconditional, received(element("red"), text("red"))}, ""},
		{"it is still sent", given{helpDesk, unconditional, received(element("red"), text("red")), labels("blue")}, "emit labels[]=blue"},
		{"too many labels", given{red, labels(many...)}, "hold labels set.oversize outgoing"},
		{"fewer again", given{red, heldEdit("labels", "set.oversize"), labels("blue")}, "close labels; emit labels[]=blue; emit labels[]=null"},
	}.runInDetail(t)
}

func TestPeople(t *testing.T) {
	const ana, kim, group = "ana@acme.example", "kim@globex.example", "17"
	assigned := func(terms, options, local string) func(*facts) {
		return together(ticket("assignee: {type: person, share: [email]"+terms+"}", "assignee: {field: assignee, match_by: email"+options+"}"),
			syncedAs("assignee", text(ana), text(local)))
	}
	toGroup, onlyAna := changed(user, 0, "assignee", text(group)), assigned("", ", unmapped: keep, map: {"+ana+": ana}", "ana")
	scenarios{
		{"the binding holds a group", given{assigned("", ", unmapped: hold", ana), toGroup}, "hold assignee value.unmapped outgoing"},
		{"the pact requires a person", given{assigned(", required: true", "", ana), toGroup}, "hold assignee value.unmapped outgoing"},
		{"a partner's person with a mapping", given{onlyAna, synced("assignee", value.Null()), received("assignee", text(ana))}, "update assignee=ana"},
		{"one without keeps the assignee", given{onlyAna, received("assignee", text(kim))}, "hold assignee person.unknown quiet; close assignee"},
		{"a hidden address does not unassign", given{assigned("", "", ana), edited("assignee", text("5")), changed(user, 0, "title", scanner)}, "emit title=scanner"},
	}.runInDetail(t)
}

func TestConsent(t *testing.T) {
	subscribed := text(pact.Subscribed)
	contact := ticket("consent: {type: consent}", "consent: consent")
	for name, system := range map[string]func(*facts){"history": together(), "no history": noEvidence} {
		t.Run(name, func(t *testing.T) {
			scenarios{
				{"an opt-in before an unsubscribe is written", given{
					contact, synced("consent", text(pact.Pending)), received("consent", unsubscribed), changed(user, 0, "consent", subscribed), system,
				}, "update consent=unsubscribed"},
				{"a default is no opt-in", given{contact, creating, edited("consent", subscribed), system}, "settled"},
				{"it lifts no unsubscribe", given{contact, synced("consent", unsubscribed), creating, edited("consent", subscribed), system}, "settled; keep subscribed overwritten.automation; update consent=unsubscribed"},
				{"an ignored unsubscribe", given{contact, synced("consent", subscribed), updating("consent", unsubscribed), system}, "hold consent value.overridden; settled"},
			}.runInDetail(t)
		})
	}

	customer := together(ticket("consent: {type: consent}, email: {type: email}, price: {type: money}", "consent: consent, email: email, price: {field: amount, currency: USD}"),
		synced("consent", subscribed), synced("email", text("ann@example.com")), synced("price", value.Null()))
	scenarios{
		{"a held edit delays no unsubscribe", given{customer, edited("email", text("no address")), edited("consent", unsubscribed)}, "emit consent=unsubscribed; hold email value.invalid outgoing"},
		{"nor does a held write", given{customer, received("price", money("1.50", "EUR")), received("consent", unsubscribed)}, "hold price value.currency; update consent=unsubscribed"},
	}.runInDetail(t)
}

func money(amount, currency string) value.Value {
	v, _ := connectors.Money(amount, currency)
	return v
}

func TestParts(t *testing.T) {
	dollars := ticket("price: {type: money}", "price: {field: amount, currency: USD}")
	scenarios{
		{"an equal amount", given{dollars, received("price", money("12.00", "USD")), edited("amount", value.Int(12))}, ""},
		{"another currency", given{dollars, syncedAs("price", money("12.00", "USD"), value.Int(12)), received("price", money("99", "EUR"))}, "hold price value.currency"},
	}.runInDetail(t)

	address := func(street, city string) value.Value { return connectors.Address{Line1: street, City: city}.Value() }
	onlyCity := together(ticket("address: {type: address}", "address: {parts: {city: city}}"), syncedAs("address", address("Main St", "Bonn"), text("Bonn")))
	for _, system := range (given{together(), noEvidence}) {
		scenarios{
			{"an unmapped part is not written", given{onlyCity, received("address", address("High St", "Bonn")), system}, ""},
			{"an edit keeps it", given{onlyCity, changed(user, 0, "city", text("Ulm")), system}, "emit address=" + address("Main St", "Ulm").String()},
			{"so does clearing the others", given{onlyCity, changed(user, 0, "city", text("")), system}, "emit address=" + address("Main St", "").String()},
		}.runInDetail(t)
	}
}

// numbered returns a text of n different words, six characters each with their space.
func numbered(n int) string {
	words := make([]string, n)
	for i := range words {
		words[i] = fmt.Sprintf("w%04d", i)
	}
	return strings.Join(words, " ")
}

func TestLossyTexts(t *testing.T) {
	plain := ticket("description: {type: richtext}", "description: {field: description, format: plain}")
	limited := together(ticket("", ""), mapped("fields: {title: title}", connectors.FieldSchema{Name: "title", Kind: connectors.FieldText, MaxLength: 200}), alreadyRead)
	fits, long := numbered(33), numbered(40)
	mine, theirs := strings.Replace(long, "w0002", "other", 1), strings.Replace(long, "w0001", "first", 1)
	scenarios{
		{"markup that the system cannot store", given{plain, synced("description", text("smokes")), received("description", text("it *smokes* much"))}, "update description=it smokes much"},
		{"an edit keeps it", given{
			plain, syncedAs("description", text("it *smokes* much"), text("it smokes much")), changed(user, 0, "description", text("it burns much")),
		}, "emit description=it *burns* much"},

		{"a text that just fits", given{limited, received("title", text(fits))}, "update title=" + fits},
		{"an insertion keeps its end", given{limited, synced("title", text(fits)), changed(user, 0, "title", text(("URGENT: " + fits)[:200]))}, "emit title=URGENT: " + fits},
		{"an edit of a shortened text does too", given{limited, syncedAs("title", text(long), text(long[:200])), changed(user, 0, "title", text(mine[:200]))}, "emit title=" + mine},
		{"even if it is concurrent", given{
			limited, syncedAs("title", text(long), text(long[:200])), received("title", text(theirs)), changed(user, 0, "title", text(mine[:200])),
		}, "emit title=" + mine},
	}.runInDetail(t)
}

// If the step of a read is too large for the store, the record is held. If that of the feed is, the agent stops.
func TestLargeUpdateIsReadFirst(t *testing.T) {
	row := together(ticket("", ""), noHistory, func(s *facts) { s.Sys.Capabilities.UniqueRevisions = true })
	long := strings.Repeat("b", 40<<10)
	large := given{row, synced("title", text(strings.Repeat("a", 40<<10))), received("title", text(long))}
	scenarios{
		{"a small update", given{row, received("title", scanner)}, "update title=scanner"},
		{"a large one", large, ""},
	}.run(t, func(p *facts) { stages.WriteFromShadow(p.fields()) })
	scenarios{{"after a read", large, "update title=" + long}}.run(t, sync)
}
