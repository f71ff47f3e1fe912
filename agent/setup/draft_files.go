package setup

import (
	"github.com/entente-sync/entente/agent/binding"
	"github.com/entente-sync/entente/agent/binding/mapping"
	"github.com/entente-sync/entente/agent/binding/ruletree"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// Some systems do not record the comment of a file, so a file that no text shows may belong to an internal comment. Such a
// loose file is sent only with the key all_files.
const keyAllFiles = "all_files"

const filesThatLeave = "that came with the ticket, that a customer attached as its requester, or that the description or a shared comment shows"

// allFilesRisk returns a clause that says what all_files lets leave a system.
func allFilesRisk(caps connectors.Capabilities) string {
	if caps.Audience == connectors.AudienceStaff {
		return "the file of a restricted comment can leave too"
	}
	return "the file of a work note or another internal note can leave too"
}

// fileFacts describes how a generated binding treats files.
type fileFacts struct {
	caps connectors.Capabilities
	// withholding is the pact's field of the rule that keeps loose files back, or "".
	withholding string
	// isStaffOnly means that the binding receives files, and only the company's staff can read them.
	isStaffOnly bool
}

// applyAllFiles sets out.files, and the key all_files if the options ask for it.
func applyAllFiles(d *Source, out *Draft, p *pact.Pact) {
	caps := d.subject.Capabilities
	if out.files.caps = caps; !caps.Has(connectors.Attachments) {
		return
	}
	bindings, _ := binding.LoadAll("", out.rules.Bytes(), p) // out has the findings
	if len(bindings) != 1 {
		return
	}
	rules := bindings[0].CollectionRules()
	rule := lists.FindBy(rules, mapping.CollectionRule.Collection, connectors.Attachments)
	if rule.Name == "" {
		return
	}
	caps.Audience = connectors.AudienceOf(caps, d.subject.Schema)
	comments := lists.FindBy(rules, mapping.CollectionRule.Collection, connectors.Comments)
	isHidden := caps.Collections[connectors.Attachments].Internal && rule.ForSystem(caps, comments.ReceiveAs).Hides()
	out.files.isStaffOnly = rule.Receives() && (isHidden || caps.Audience == connectors.AudienceStaff)
	if rule.Direction == mapping.Receive || !caps.Collections[connectors.Attachments].Loose {
		return
	}
	if out.files.withholding = string(rule.Name); d.opts.AllFiles {
		out.sendAllFiles()
	}
}

func (r *Draft) sendAllFiles() {
	r.rules[0].SetInRule(r.files.withholding, true, keyAllFiles)
	r.files.withholding = ""
}

// chooseFiles lets a tracker send its loose files if they stay among the company's staff, and otherwise offers that. A help
// desk is always asked, because its staff attach files for internal notes every day.
func chooseFiles(c *proposal) {
	isClosed := len(c.sides) == 2 && c.req.Partner == "" && c.agreement == nil && !hasOtherOwner(c) // no other company gets the files
	for i, one := range c.sides {
		facts := one.file.files
		switch {
		case facts.withholding == "":
		case isClosed && facts.caps.Audience == connectors.AudienceStaff && c.sides[1-i].file.files.isStaffOnly:
			one.file.sendAllFiles()
		default:
			if c.resp.AllFilesOffers == nil {
				c.resp.AllFilesOffers = map[uint32]string{}
			}
			c.resp.AllFilesOffers[uint32(i)] = "sends only the files " + filesThatLeave + ". With all files, " + allFilesRisk(facts.caps)
		}
	}
	for _, h := range c.bindingsOfPact() {
		_, source := h.Source()
		if rules, err := ruletree.Parse(source); err == nil && sendsAllFiles(rules) && !c.sides[0].file.files.isStaffOnly && c.sides[0].file.files.caps.Has(connectors.Attachments) {
			c.note(0, h.System()+" sends all files, which may include those of its internal comments, and people outside your staff may read them here; "+
				"to prevent that, turn off \"Send all files\" in its rule for attachments")
		}
	}
}

// attachmentsField is the field of the ticket pact that has the files.
const attachmentsField = "attachments"

func sendsAllFiles(rules ruletree.Rules) bool {
	setting, _ := rules.Rule(attachmentsField, keyAllFiles).Scalar()
	return setting == true
}

// importAllFiles fits the key all_files of imported rules to the new sync, whose files others may read.
func importAllFiles(c *proposal, side int, imported, generated ruletree.Rules) {
	switch {
	case sendsAllFiles(imported) && !sendsAllFiles(generated):
		c.note(side, "the exported sync sends all files, but this one does not, unless you choose that again")
		imported.RemoveRule(attachmentsField, keyAllFiles)
	case c.req.Sides[side].AllFiles && sendsAllFiles(generated):
		imported.SetInRule(attachmentsField, true, keyAllFiles)
	}
}
