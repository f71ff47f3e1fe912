package editor

import (
	"cmp"
	"errors"
	"slices"
	"strconv"
	"strings"

	"github.com/entente-sync/entente/agent/binding"
	"github.com/entente-sync/entente/agent/binding/mapping"
	"github.com/entente-sync/entente/agent/binding/scaffold"
	"github.com/entente-sync/entente/agent/service"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt/pact"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/platform/yamlfile"
)

const (
	keyDirection = "direction"
	// keySkipTag and keyNumbered are not in the file, which has an expression in their place.
	keySkipTag  = "skip_tag"
	keyNumbered = "numbered"
	// keyConstants is set by edits of its own kind.
	keyConstants = "with"
	// keyIDs is kept up to date with the table.
	keyIDs     = "ids"
	keyReapply = "reapply"

	skipPrefix, skipSuffix = "!it.body.startsWith(", ")"
	localNumber            = "$number"
)

// The keys of a rule that edits set to a text, and those that they turn on and off.
var (
	textKeys   = []string{keyDirection, "unmapped", "fallback", "default", "currency", "time_zone", "receive_as"}
	switchKeys = []string{"send_internal", "all_files", "as_author", "live_mentions", "create_missing", keyReapply}
)

// excludedKeys has the keys that a rule with a direction cannot have.
var excludedKeys = map[mapping.Direction][]string{
	mapping.Send:    {"via", "workflow", "fallback", "create_missing", "safety_stock"},
	mapping.Receive: {"default", "debounce"},
}

func (d *draft) setKey(f *pact.Field, key, value string) error {
	field := string(f.Name)
	switch {
	case key == keyNumbered:
		return d.setNumbered(f, value == "true")
	case key == keySkipTag && value == "":
		d.setInRule(field, "", "send")
	case key == keySkipTag:
		d.setInRule(field, formatExpression(skipPrefix+strconv.Quote(value)+skipSuffix), "send")
	case slices.Contains(switchKeys, key):
		d.setInRule(field, formatScalar(value, true), key)
	case slices.Contains(textKeys, key):
		d.setInRule(field, formatScalar(value, key == "default" && (f.Type == pact.TypeNumber || f.Type == pact.TypeBool)), key)
	default:
		return errCustom
	}
	return nil
}

// direction returns the direction of f's rule.
func (d *draft) direction(f *pact.Field) mapping.Direction {
	return mapping.Direction(cmp.Or(d.text("fields", string(f.Name), keyDirection), d.directions(f)[0]))
}

// setDirection sets the direction of f's rule, and removes the keys that it excludes. The keys that the previous
// direction excluded return from the file or the ready binding, because a status may need its transitions.
func (d *draft) setDirection(f *pact.Field, value string) error {
	field, previous := string(f.Name), d.direction(f)
	if d.numbered(field) != "" && value != string(mapping.Send) {
		return errors.New("a title with the number in front can only be sent; turn that off first")
	}
	if value == d.directions(f)[0] && len(f.Writers) == 0 {
		value = ""
	}
	d.setInRule(field, formatScalar(value, false), keyDirection)
	now, saved := d.direction(f), draftOf(d.file.Source())
	for _, key := range excludedKeys[now] {
		d.setInRule(field, "", key)
	}
	for _, key := range excludedKeys[previous] {
		for _, from := range []*draft{saved, d.ready} {
			raw := from.node("fields", field, key)
			if now == previous || d.has("fields", field, key) || raw.Shape() != yamlfile.Scalar || !slices.Equal(from.locals(field), d.locals(field)) {
				continue
			}
			d.setInRule(field, raw.Raw(), key)
		}
	}
	return nil
}

func numberedExpression(local string) string { return `"[" + it["$number"] + "] " + ` + Member(local) }

// numbered returns the local field of a rule that puts the record's number in front of it, or "".
func (d *draft) numbered(field string) string {
	locals := d.node("fields", field, "fields").Items()
	if len(locals) != 2 || scalarText(locals[0]) != localNumber || d.text("fields", field, "read") != numberedExpression(scalarText(locals[1])) {
		return ""
	}
	return scalarText(locals[1])
}

func (d *draft) setNumbered(f *pact.Field, on bool) error {
	field := string(f.Name)
	local := d.locals(field)[0]
	switch {
	case on == (d.numbered(field) != ""):
		return nil
	case on && d.has("fields", field, "read"):
		return errCustom
	case on:
		if err := d.setDirection(f, string(mapping.Send)); err != nil {
			return err
		}
		d.setInRule(field, scaffold.FormatList([]string{localNumber, local}), "fields")
		d.setInRule(field, formatExpression(numberedExpression(local)), "read")
		d.setInRule(field, "", "field")
	default:
		d.setInRule(field, yamlfile.FormatText(local), "field")
		d.setInRule(field, "", "fields")
		d.setInRule(field, "", "read")
	}
	return nil
}

// skipTag returns the beginning of the entries that a rule does not send. ok is false if it has another filter.
func (d *draft) skipTag(field string) (tag string, ok bool) {
	if !d.has("fields", field, "send") {
		return "", true
	}
	quoted, ok := strings.CutPrefix(d.text("fields", field, "send"), skipPrefix)
	tag, err := strconv.Unquote(strings.TrimSuffix(quoted, skipSuffix))
	return tag, ok && err == nil
}

func (d *draft) setConstant(field, when, local, value string) error {
	if when == "" || local == "" {
		return errors.New("a constant needs a value of the field, and the local field to set")
	}
	d.setInRule(field, formatLocal(d.local(local), value), keyConstants, when, local)
	for _, path := range [][]string{{"fields", field, keyConstants, when}, {"fields", field, keyConstants}} {
		if len(d.node(path...).Entries()) == 0 {
			d.set("", path...)
		}
	}
	return nil
}

// describeKeys sets the parts of rule that are about its keys.
func (d *draft) describeKeys(rule *adminv1.FieldRule, f *pact.Field, hasTable bool) {
	rule.Keys = map[string]string{}
	if !d.has("fields", rule.Field) {
		return
	}
	shown := []string{"field", "match_by", keyIDs}
	if hasTable {
		shown = append(shown, "map")
	}
	if d.numbered(rule.Field) != "" {
		rule.Keys[keyNumbered], shown = "true", append(shown, "fields", "read")
	}
	if tag, ok := d.skipTag(rule.Field); ok && tag != "" {
		rule.Keys[keySkipTag], shown = tag, append(shown, "send")
	}
	for _, e := range d.node("fields", rule.Field).Entries() {
		switch {
		case slices.Contains(textKeys, e.Key), slices.Contains(switchKeys, e.Key):
			rule.Keys[e.Key] = strings.TrimSpace(scalarText(e.Value))
		case e.Key == keyConstants:
			rule.Constants = describeConstants(e.Value)
		case !slices.Contains(shown, e.Key):
			rule.OtherKeys = append(rule.OtherKeys, e.Key)
		}
	}
	if rule.Custom {
		return
	}
	fitting := d.fittingKeys(f, hasTable)
	for _, key := range slices.Concat([]string{keyNumbered, keySkipTag}, textKeys, switchKeys, []string{keyConstants}) {
		if key != keyDirection && (fitting[key] || rule.Keys[key] != "") { // a key that is set can always be removed
			rule.OfferedKeys = append(rule.OfferedKeys, key)
		}
	}
	if fitting["receive_as"] && f.Type == pact.TypeComments && rule.Keys["receive_as"] == "" {
		rule.Keys["receive_as"] = string(mapping.Public)
		caps := d.system.Object.Capabilities()
		if d.schema != nil {
			caps.Audience = connectors.AudienceOf(caps, *d.schema)
		}
		if (mapping.CollectionRule{Local: connectors.Comments}).ForSystem(caps, "").Hides() {
			rule.Keys["receive_as"] = string(mapping.Internal)
		}
	}
}

func describeConstants(with yamlfile.Node) (all []*adminv1.DraftConstant) {
	for _, when := range with.Entries() {
		for _, e := range when.Value.Entries() {
			text, _ := formText(e.Value)
			all = append(all, &adminv1.DraftConstant{When: when.Key, LocalField: e.Key, Value: cmp.Or(text, e.Value.Raw())})
		}
	}
	return all
}

// fittingKeys returns the keys that have an effect on f's rule in this system.
func (d *draft) fittingKeys(f *pact.Field, hasTable bool) map[string]bool {
	field := string(f.Name)
	sends, receives := d.direction(f) != mapping.Receive, d.direction(f) != mapping.Send
	if f.Type.IsCollection() {
		c, isComments := d.system.Object.Capabilities().Collections[binding.CollectionOf(f.Type)], f.Type == pact.TypeComments
		_, hasNoOtherFilter := d.skipTag(field)
		return map[string]bool{
			"send_internal": sends && c.RecognizesInternal() && f.Visibility != pact.VisibilityPublic,
			"all_files":     sends && c.Loose,
			keySkipTag:      sends && isComments && hasNoOtherFilter,
			"receive_as":    receives && c.Internal && f.Visibility != pact.VisibilityInternal,
			"as_author":     receives && isComments && c.Authors,
			"live_mentions": receives && isComments && c.Mentions,
		}
	}
	local := d.local(d.locals(field)[0])
	scalars := []pact.FieldType{pact.TypeText, pact.TypeRichText, pact.TypeEnum, pact.TypeNumber, pact.TypeDecimal, pact.TypeBool, pact.TypeDate, pact.TypeDateTime}
	return map[string]bool{
		keyNumbered: f.Name == service.TitleField(d.pact) && !slices.Contains(d.pact.Key, f.Name) && !d.has("fields", field, "read") &&
			slices.Contains(d.directions(f), string(mapping.Send)),
		"unmapped":       hasTable || f.Type == pact.TypePerson,
		"fallback":       receives && f.Type == pact.TypePerson,
		"default":        sends && slices.Contains(scalars, f.Type),
		"currency":       f.Type == pact.TypeMoney,
		"time_zone":      f.Type == pact.TypeDate && local.Kind == connectors.FieldTime,
		"create_missing": receives && local.Lookup != nil && local.Lookup.Creatable,
		keyReapply:       hasTable && f.Type == pact.TypeEnum && len(d.pact.Members) == 1,
		keyConstants:     receives && f.Type == pact.TypeEnum,
	}
}
