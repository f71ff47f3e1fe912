package config_test

import (
	"strings"
	"testing"

	"github.com/entente-sync/entente/agent/binding"
	"github.com/entente-sync/entente/agent/config"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/all"
	"github.com/entente-sync/entente/proto/phrase"
	"github.com/entente-sync/entente/proto/platform/lists"
)

func TestChainWarnings(t *testing.T) {
	specs, err := all.Specs()
	if err != nil {
		t.Fatal(err)
	}
	added := loadHeader(t, "pact: initech\nsystem: {connection: jira, scope: {project: OPS}}")
	for existing, want := range map[string]int{
		"pact: globex\nsystem: {connection: jira, scope: {project: OPS}}":                1,
		"pact: globex\nsystem: {connection: jira, object: issue, scope: {project: ops}}": 1,
		"pact: globex\nsystem: {connection: jira, scope: {project: [SUP, OPS]}}":         1,
		"pact: globex\nsystem: {connection: jira}":                                       1,
		"pact: globex\nsystem: {connection: jira, scope: {project: SUP}}":                0,
		"pact: globex\nsystem: {connection: jira, object: other, scope: {project: OPS}}": 0,
		"pact: globex\nsystem: {connection: lab, scope: {project: OPS}}":                 0,
		"pact: initech\nsystem: {connection: jira, scope: {project: OPS}}":               0,
		"pact: globex\ncreate: false\nsystem: {connection: jira}":                        0,
	} {
		if got := config.ChainWarnings(specs["jira"], added, []*binding.Header{loadHeader(t, existing)}, nil); len(got) != want {
			t.Errorf("%q: got %q, want %d warnings", existing, got, want)
		}
	}
}

func TestChainWarningStatesWhetherRecordsPass(t *testing.T) {
	for keys, warns := range map[[2]string]bool{
		{"", ""}: true, {"role: provider", "direction: send"}: true, {"pass_to: [initech]", "pass_to: [globex]"}: false,
		{"role: provider", "role: provider"}: false, {"", "role: desk"}: false, {"direction: send", "direction: send"}: false,
	} {
		globex, initech := loadHeader(t, "pact: globex\nsystem: {name: a}\n"+keys[0]), loadHeader(t, "pact: initech\nsystem: {name: a}\n"+keys[1])
		if got := config.ChainWarnings(connectors.Spec{}, initech, []*binding.Header{globex}, nil); strings.Contains(strings.Join(lists.Map(got, phrase.Text), ""), "does not go on to initech, unless") != warns {
			t.Errorf("%q: %q", keys, got)
		}
	}
}

func TestFindDuplicate(t *testing.T) {
	added := loadHeader(t, "pact: globex\nsystem: {name: b, connection: jira, scope: {project: OPS}}")
	for existing, want := range map[string]bool{
		"pact: globex\nsystem: {connection: jira, scope: {project: OPS}}\nmatch: 'false'":  true,
		"pact: globex@2\nsystem: {connection: jira, object: issue, scope: {project: ops}}": true,
		"pact: globex\nsystem: {connection: jira, scope: {project: [SUP, OPS]}}":           true,
		"pact: globex\nsystem: {connection: jira, scope: {project: OPS, jql: labels = a}}": true,
		"pact: globex\nsystem: {connection: jira, scope: {project: SUP}}":                  false,
		"pact: globex\nsystem: {connection: jira, object: other, scope: {project: OPS}}":   false,
		"pact: globex\nsystem: {connection: lab, scope: {project: OPS}}":                   false,
		"pact: globex\nsystem: {connection: jira}":                                         false,
		"pact: globex\nrecord: task\nsystem: {connection: jira, scope: {project: OPS}}":    false,
		"pact: initech\nsystem: {connection: jira, scope: {project: OPS}}":                 false,
	} {
		got := config.FindDuplicate(connectors.Spec{Objects: []string{"issue"}}, added, []*binding.Header{loadHeader(t, existing)}, nil)
		if (got != nil) != want {
			t.Errorf("%q: duplicate = %t, want %t", existing, got != nil, want)
		}
	}
}

func loadHeader(t *testing.T, keys string) *binding.Header {
	t.Helper()
	src := "apiVersion: entente/v1\nkind: Binding\nmetadata: {name: b}\nfields: {title: summary}\n" + keys
	h, findings := binding.LoadHeader("b.yaml", []byte(src), binding.Sources{})
	if h == nil {
		t.Fatal(findings)
	}
	return h
}
