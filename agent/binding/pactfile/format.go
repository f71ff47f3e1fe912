package pactfile

import (
	"fmt"
	"slices"
	"strings"

	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/proto/platform/lists"
	"github.com/entente-sync/entente/proto/platform/yamlfile"
)

// This file writes a pact as YAML, and lists the differences between two versions of a pact. Both Format and Diff work from
// settings, which flattens a pact to a list of keys and values.

// setting is one key of a pact file, with its value on one line.
type setting struct {
	path  []string // from the root, such as {"fields", "title"}
	value string
}

func (s setting) key() string { return strings.Join(s.path, ".") }

// Format returns the file of a valid pact. Loading it gives the same pact.
func Format(p *pact.Pact) []byte {
	out := fmt.Appendf(nil, "apiVersion: entente/v1\nkind: %s\nmetadata: {name: %s, version: %d}\n", Kind, yamlfile.FormatText(string(p.Name)), p.Version)
	var parents []string
	for _, s := range settings(p) {
		common := 0
		for common < min(len(parents), len(s.path)-1) && parents[common] == s.path[common] {
			common++
		}
		for depth := common; depth < len(s.path); depth++ {
			out = fmt.Appendf(out, "%s%s:", strings.Repeat("  ", depth), yamlfile.FormatText(s.path[depth]))
			if depth == len(s.path)-1 {
				out = append(out, " "+s.value...)
			}
			out = append(out, '\n')
		}
		parents = s.path[:len(s.path)-1]
	}
	return out
}

// Change is a key of the pact file whose value differs between two versions.
type Change struct {
	// Key is a path such as "fields.title".
	Key string `json:"key"`
	// Old and New are YAML on one line, or "" if that version lacks the key.
	Old string `json:"old,omitempty"`
	New string `json:"new,omitempty"`
}

// Diff returns all differences between two pacts, except for their names and version numbers.
// before may be nil.
func Diff(before, after *pact.Pact) (changes []Change) {
	var old []setting
	if before != nil {
		old = settings(before)
	}
	for _, s := range settings(after) {
		change := Change{Key: s.key(), New: s.value}
		if i := slices.IndexFunc(old, func(o setting) bool { return o.key() == change.Key }); i >= 0 {
			change.Old = old[i].value
			old = slices.Delete(old, i, i+1)
		}
		if change.Old != change.New {
			changes = append(changes, change)
		}
	}
	for _, s := range old {
		changes = append(changes, Change{Key: s.key(), Old: s.value})
	}
	return changes
}

// settings returns the keys of p that differ from their defaults, in the order of the file.
func settings(p *pact.Pact) (out []setting) {
	p = p.Whole()
	add := func(value string, path ...string) {
		if value != "" {
			out = append(out, setting{path, value})
		}
	}
	addFields := func(fields []pact.Field, path ...string) {
		for i := range fields {
			add(formatField(&fields[i]), slices.Concat(path, []string{"fields", string(fields[i].Name)})...)
		}
	}
	add(sortedList(p.Members), "members")
	add(sortedList(p.Former), "former_members")
	if p.Unencrypted {
		add("off", "encryption")
	}
	add(text(p.Record), "record")
	add(mapping("grant", sortedList(p.Deletes)), "delete")
	add(mapping("grant", sortedList(p.Merges)), "merge")
	add(list(p.Key), keyName(p.PrimaryKey))
	add(formatLimits(p.Limits), "limits")
	add(FormatTable(p.Table), "table")
	addFields(p.Fields)
	for _, t := range p.Related {
		add(list(t.Key), "related", string(t.Name), keyName(t.PrimaryKey))
		add(FormatTable(t.Table), "related", string(t.Name), "table")
		addFields(t.Fields, "related", string(t.Name))
	}
	return out
}

func formatLimits(l pact.Limits) string {
	history := number(l.HistoryDays)
	if l.HistoryDays == pact.HistoryNone {
		history = "0"
	}
	return mapping(
		"ops_per_second", number(l.OpsPerSecond), "bytes_per_second", number(l.BytesPerSecond), "records", number(l.Records),
		"registers", number(l.Registers), "history_days", history, "stored_bytes", number(l.StoredBytes), "member_stored_bytes", number(l.MemberStoredBytes),
	)
}

func formatField(f *pact.Field) string {
	conflict := f.Conflict
	if conflict == f.Type.DefaultPolicy() {
		conflict = ""
	}
	var parts []string
	for i := range f.Parts {
		parts = append(parts, text(f.Parts[i].Name), formatField(&f.Parts[i]))
	}
	return mapping(
		"type", string(f.Type), "to", text(f.To), "values", list(f.Values), "writers", sortedList(f.Writers), "max", number(f.MaxLength),
		"exact", flag(f.Exact), "zone", text(f.Zone), "required", flag(f.Required), "non_negative", flag(f.NonNegative), "identifies", flag(f.Identifies),
		"default", text(f.Default), "pattern", text(f.Pattern), "conflict", text(conflict), "share", sortedList(f.Share),
		"withdraw", flag(f.Withdraw), "visibility", text(f.Visibility), "since", number(f.Since), "key", list(f.Key), "fields", mapping(parts...),
		"column", FormatColumn(f), "table", FormatTable(f.Table),
	)
}

// The following functions format a value as YAML, and return "" for an empty value.

// mapping takes alternating keys and formatted values, and leaves out the empty values.
func mapping(pairs ...string) string {
	var parts []string
	for pair := range slices.Chunk(pairs, 2) {
		if pair[1] != "" {
			parts = append(parts, pair[0]+": "+pair[1])
		}
	}
	return enclose("{", parts, "}")
}

func list[S ~string](items []S) string {
	return enclose("[", lists.Map(items, text), "]")
}

func sortedList[S ~string](items []S) string { return list(slices.Sorted(slices.Values(items))) }

func enclose(open string, parts []string, end string) string {
	if len(parts) == 0 {
		return ""
	}
	return open + strings.Join(parts, ", ") + end
}

func text[S ~string](s S) string {
	if s == "" {
		return ""
	}
	return yamlfile.FormatText(string(s))
}

func number[N int | int64 | uint32](n N) string {
	if n == 0 {
		return ""
	}
	return fmt.Sprint(n)
}

func flag(b bool) string {
	if !b {
		return ""
	}
	return "true"
}

func keyName(primary bool) string {
	if primary {
		return "primary_key"
	}
	return "key"
}
