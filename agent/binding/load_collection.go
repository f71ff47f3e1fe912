package binding

import (
	"regexp"
	"strconv"
	"strings"

	"github.com/entente-sync/entente/agent/binding/mapping"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/proto/platform/lists"
	"github.com/entente-sync/entente/proto/platform/yamlfile"
)

// This file loads the rules for comments, worklogs and attachments. It starts at loader.collection.

// CollectionOf returns the system's collection for a pact field of type t.
func CollectionOf(t pact.FieldType) connectors.Collection {
	switch t {
	case pact.TypeWorklogs:
		return connectors.Worklogs
	case pact.TypeAttachments:
		return connectors.Attachments
	}
	return connectors.Comments
}

// defaultMaxAttachmentBytes is the default of the key system_max.
const defaultMaxAttachmentBytes = 100 << 20

// collection loads the rule at n for the collection f, and adds it to the binding.
func (l *loader) collection(n yamlfile.Node, f *pact.Field, in *fieldFile) {
	collection := CollectionOf(f.Type)
	for _, key := range []string{"map", "ids", "reapply", "with", "read", "write", "default", "except", "people", "via", "workflow", "debounce"} {
		if other, isSet := n.Get(key); isSet {
			other.Fail("binding.invalid", "remove the key", "this key does not apply to comments, worklogs or attachments")
		}
	}
	if in.Field == "" {
		n.Fail("binding.local_field", "use field: "+string(collection), "%s cannot be mapped to several local fields", collection)
		return
	}
	if other := lists.FindBy(l.b.collections, mapping.CollectionRule.Collection, collection); other.Name != "" {
		n.Fail("binding.invalid", "remove one of them", "%s are already mapped to %s", collection, other.Name)
		return
	}
	text := &mapping.Rule{Field: f, Locals: []string{in.Field}}
	rule := mapping.CollectionRule{Name: f.Name, Local: collection, Direction: in.Direction, MaxBytes: defaultMaxAttachmentBytes, Zone: timeZone(n, f, in)}
	loadFormat(n, text, in)
	rule.FormatOverride, rule.AsAuthor, rule.LiveMentions = text.FormatOverride, in.AsAuthor, in.LiveMentions
	loadMaxBytes(&rule, in.SystemMax)
	loadMaxBytes(&rule, in.Max)
	rule.ExplicitMax = present(in.Max)
	loadAllFiles(&rule, in.AllFiles)
	l.send(&rule, f, in)
	loadMark(l, &rule, in.Mark)
	loadReceiveAs(&rule, f, in)
	if present(in.Byline) {
		rule.Byline = l.compiler.Text(in.Byline, "byline")
		if rule.Byline.CheckMembers(in.Byline, "author", "site", "time") {
			if v, p := rule.Byline.Eval(mapping.BylineInput("Ann", "Acme", "2026-03-01 14:05 UTC")); p != nil || v.Kind() != value.KindText {
				in.Byline.Fail("binding.expression", "use it.author.name, it.site and it.time", "byline does not return a string")
			}
		}
	}
	addCollection(l.b, rule)
}

// send loads the keys `send` and send_internal. It reports combinations that the author cannot have intended, such as a filter
// that selects internal comments without send_internal.
func (l *loader) send(rule *mapping.CollectionRule, f *pact.Field, in *fieldFile) {
	const code = "binding.invalid"
	var internal bool
	given := present(in.SendInternal)
	if given && !in.SendInternal.Decode(&internal) {
		return
	}
	allowed := f.Visibility != pact.VisibilityPublic
	if rule.SendInternal = internal && allowed; internal && !allowed {
		in.SendInternal.Warn(code, "remove the key, or change the pact", "send_internal has no effect, because %s has visibility: public in the pact", f.Name)
	}
	if !present(in.Send) {
		return
	}
	rule.Filter = l.compiler.Condition(in.Send, "send")
	if !rule.Filter.CheckMembers(in.Send, sendMembers(rule.Local)...) {
		return
	}
	distinguishes := rule.Filter.Reads("internal") || rule.Local == connectors.Comments && rule.Filter.Reads("kind")
	switch rejects := rule.FilterRejectsInternal(); {
	case internal && rejects:
		in.SendInternal.Warn(code, "remove the key, or change send", "send_internal has no effect, because send rejects every internal entry")
	case given || rejects:
	case distinguishes:
		in.Send.Fail(code, "add send_internal: true, or exclude them in send", "send selects internal entries, but those are sent only with send_internal")
	case allowed && rule.Filter.UsesOfIt() == 0:
		in.Send.Warn(code, "to send internal entries too, add send_internal: true", "this send has no effect: internal entries are still not sent")
	}
}

// CommentMark returns the key mark of b's comments, or "".
func CommentMark(b *Binding) string { return b.commentMark }

// validMark has only characters that every markup leaves alone.
var validMark = regexp.MustCompile(`^[#!/]?[A-Za-z0-9-]{2,40}$`)

// loadMark loads the key `mark`: a word such as "#share" that makes an internal note count as an ordinary comment.
func loadMark(l *loader, rule *mapping.CollectionRule, n yamlfile.Node) {
	switch text := n.AsText(); {
	case !present(n):
	case rule.Local != connectors.Comments || rule.Direction == mapping.Receive:
		n.FailKey("binding.invalid", "remove the key", "mark applies only to comments that are sent")
	case rule.FormatOverride != "":
		n.FailKey("binding.invalid", "remove one of them", "mark cannot be combined with format")
	case !validMark.MatchString(text):
		n.Fail("binding.invalid", `write one such as "#share", in quotes`, "the mark must be one word, which may begin with #, ! or /")
	default:
		l.b.commentMark = text
	}
}

// loadReceiveAs loads the key receive_as.
func loadReceiveAs(rule *mapping.CollectionRule, f *pact.Field, in *fieldFile) {
	if !present(in.ReceiveAs) {
		return
	}
	text := in.ReceiveAs.AsText()
	switch rule.ReceiveAs = mapping.Visibility(text); {
	case rule.ReceiveAs != mapping.Internal && rule.ReceiveAs != mapping.Public:
		in.ReceiveAs.Fail("binding.invalid", "use internal or public", "invalid value %q for receive_as", text)
	case rule.ReceiveAs == mapping.Public && f.Visibility == pact.VisibilityInternal:
		in.ReceiveAs.Warn("binding.invalid", "remove the key, or change the pact", "receive_as has no effect, because %s has visibility: internal in the pact", f.Name)
	}
}

// sendMembers returns the members of `it` in a send expression.
func sendMembers(collection connectors.Collection) []string {
	if collection == connectors.Attachments {
		return []string{"internal", "kind", "author", "name", "media", "bytes"}
	}
	return []string{"internal", "kind", "body", "author"}
}

// loadAllFiles loads the key all_files.
func loadAllFiles(rule *mapping.CollectionRule, n yamlfile.Node) {
	switch {
	case !present(n):
	case rule.Local != connectors.Attachments:
		n.Fail("binding.invalid", "remove the key", "all_files applies only to attachments")
	default:
		n.Decode(&rule.AllFiles)
	}
}

// loadMaxBytes loads the key max or system_max, which is a number of bytes, KiB, MiB or GiB.
func loadMaxBytes(rule *mapping.CollectionRule, size yamlfile.Node) {
	if !present(size) {
		return
	}
	if rule.Local != connectors.Attachments {
		size.Fail("binding.invalid", "remove the key", "a size limit applies only to attachments")
		return
	}
	text, isText := size.Text()
	if !isText {
		var bytes int64
		if !size.Decode(&bytes) {
			return // Decode added a finding
		}
		text = strconv.FormatInt(bytes, 10)
	}
	number, unit := strings.TrimRight(text, " KMGiB"), int64(1)
	for i, name := range []string{"KiB", "MiB", "GiB"} {
		if strings.HasSuffix(text, name) {
			unit = 1 << (10 * (i + 1))
		}
	}
	n, err := strconv.ParseInt(number, 10, 64)
	outOfRange := n < 1 || n > (1<<40)/unit
	hasUnknownUnit := unit == 1 && number != text
	if err != nil || outOfRange || hasUnknownUnit {
		size.Fail("binding.invalid", "write a size such as 25 MiB", "invalid size %q", text)
		return
	}
	rule.MaxBytes = n * unit
}
