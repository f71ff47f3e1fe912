package state_test

import (
	"fmt"
	"reflect"
	"testing"

	"pgregory.net/rapid"

	"github.com/entente-sync/entente/hub/command"
	"github.com/entente-sync/entente/hub/state"
)

func admit(name, replaces string) *command.Node {
	return &command.Node{Action: command.NodeAdmit, Name: name, Replaces: replaces}
}

func announce(name string) *command.Node {
	return &command.Node{
		Action: command.NodeAnnounce, Name: name, NodeAddress: name + ".hub.example:7444", AgentAddress: name + ".hub.example:7443",
		Software: "v1", FeatureVersion: 1, ExpiresMillis: now + 1,
	}
}

func replace(name, replaces string) *command.Node {
	return &command.Node{Action: command.NodeReplace, Name: name, Replaces: replaces}
}

func remove(name string) *command.Node {
	return &command.Node{Action: command.NodeRemove, Name: name, RemovalReason: "dead"}
}

func issue(id byte, node, replaces string, expires int64) *command.Token {
	return &command.Token{
		Action: command.TokenIssue, ID: command.TokenID{id}, Node: node, Replaces: replaces, SecretHash: [32]byte{id}, ExpiresMillis: expires,
	}
}

func redeem(id, key byte) *command.Token {
	return &command.Token{Action: command.TokenRedeem, ID: command.TokenID{id}, KeyHash: [32]byte{key}}
}

// The steps run in order on one hub.
func TestMembershipCommands(t *testing.T) {
	const later = now + 1000
	badAnnounce := func(change func(*command.Node)) command.Command {
		c := announce("n1")
		change(c)
		return c
	}
	l := newLog(t)
	for i, c := range []struct {
		c    command.Command
		want state.Reason
	}{
		{announce("n1"), ""}, // a bootstrap node
		{admit("n1", ""), state.ReasonNodeExists},
		{admit("n2", ""), ""},
		{admit("n2", "n1"), ""}, // has not joined yet, so it can be admitted again
		{admit("", ""), state.ReasonNodeMalformed},
		{admit("N 2", ""), state.ReasonNodeMalformed},
		{admit("n2", "n2"), state.ReasonNodeMalformed},
		{admit("n2", "N 1"), state.ReasonNodeMalformed},
		{&command.Node{Action: 9, Name: "n1"}, state.ReasonNodeMalformed},
		{badAnnounce(func(c *command.Node) { c.NodeAddress = "10.0.0.1:7444" }), state.ReasonNodeMalformed},
		{badAnnounce(func(c *command.Node) { c.AgentAddress = "" }), state.ReasonNodeMalformed},
		{badAnnounce(func(c *command.Node) { c.FeatureVersion = 0 }), state.ReasonNodeMalformed},
		{replace("n9", "n1"), state.ReasonNodeUnknown},
		{replace("n2", ""), ""},
		{replace("n2", "n1"), ""},
		{remove("n1"), ""},
		{remove("n1"), state.ReasonNodeRemoved},
		{announce("n1"), state.ReasonNodeRemoved},
		{admit("n1", ""), state.ReasonNodeRemoved},
		{admit("n3", "n1"), state.ReasonNodeRemoved},
		{replace("n2", "n1"), state.ReasonNodeRemoved},
		{issue(1, "n1", "", later), state.ReasonNodeRemoved},
		{issue(1, "n3", "n1", later), state.ReasonNodeRemoved},
		{issue(1, "n3", "", now), state.ReasonTokenInvalid}, // already expired
		{issue(1, "", "", later), state.ReasonNodeMalformed},
		{issue(1, "n3", "n2", later), ""},
		{issue(1, "n4", "", later), state.ReasonTokenInvalid}, // duplicate id
		{redeem(7, 1), state.ReasonTokenInvalid},
		{redeem(1, 0), state.ReasonTokenInvalid},
		{redeem(1, 1), ""},
		{redeem(1, 1), ""}, // a retry by the same key
		{redeem(1, 2), state.ReasonTokenInvalid},
		{issue(2, "n3", "", later), ""}, // has not joined yet, so it can get a new token
		{redeem(1, 1), state.ReasonTokenInvalid},
		{announce("n3"), ""},
		{issue(3, "n3", "", later), state.ReasonNodeExists},
		{redeem(2, 3), state.ReasonNodeExists},
		{&command.Token{Action: 9}, state.ReasonMalformed},
	} {
		before := l.m.Membership()
		got := l.apply(c.c).Commands[0].Reason
		if got != c.want {
			t.Errorf("step %d, %+v: %q, want %q", i, c.c, got, c.want)
		}
		if got != "" && !reflect.DeepEqual(before, l.m.Membership()) {
			t.Errorf("step %d was refused and changed the membership", i)
		}
	}
	n3, _ := l.m.Membership().Node("n3")
	n2, _ := l.m.Membership().Node("n2")
	if n3.Replaces != "n2" || !n3.Announced() || n2.Replaces != "" || !l.m.Membership().IsRemoved("n1") || l.m.Membership().IsRemoved("n2") {
		t.Errorf("membership = %+v", l.m.Membership())
	}
}

// Tokens expire by the time of the log entry, not by the clock of a replica.
func TestTokensExpire(t *testing.T) {
	l := newLog(t)
	at := func(millis int64, c command.Command) state.Reason {
		l.index++
		return l.m.Apply(l.index, command.Entry{TimeMillis: millis, Commands: []command.Command{c}}).Commands[0].Reason
	}
	if got := at(now, issue(1, "n3", "", now+1000)); got != "" {
		t.Fatal(got)
	}
	if got := at(now+1000, redeem(1, 1)); got != state.ReasonTokenInvalid {
		t.Errorf("redeeming an expired token: %q", got)
	}
	if got := at(now+999, redeem(1, 1)); got != "" {
		t.Errorf("the leader's clock went back: %q", got)
	}
	for i := range state.MaxTokens {
		if got := at(now+2000, issue(byte(i), fmt.Sprintf("m%d", i), "", now+9000)); got != "" {
			t.Fatalf("token %d: %s", i, got)
		}
	}
	if got := at(now+2000, issue(200, "last", "", now+9000)); got != state.ReasonQuotaTokens {
		t.Errorf("one token too many: %q", got)
	}
	if got := at(now+9000, issue(200, "last", "", now+9001)); got != "" || len(l.m.Membership().Tokens) != 1 {
		t.Errorf("expired tokens were not dropped: %q, %d", got, len(l.m.Membership().Tokens))
	}
}

func TestMembershipIsBounded(t *testing.T) {
	l := newLog(t)
	for i := range 1200 {
		name := fmt.Sprintf("gone%d", i)
		for _, c := range []command.Command{admit(name, ""), remove(name)} {
			l.index++
			if got := l.m.Apply(l.index, command.Entry{TimeMillis: now + int64(i), Commands: []command.Command{c}}).Commands[0].Reason; got != "" {
				t.Fatalf("%s: %s", name, got)
			}
		}
	}
	r := l.m.Membership()
	// Only the newest 1024 of the 1200 removals are remembered.
	if len(r.Nodes) != 1024 || r.IsRemoved("gone175") || !r.IsRemoved("gone176") || !r.IsRemoved("gone1199") {
		t.Errorf("%d nodes", len(r.Nodes))
	}
	for i := range state.MaxNodes {
		if got := l.apply(admit(fmt.Sprintf("n%d", i), "")).Commands[0].Reason; got != "" {
			t.Fatal(got)
		}
	}
	if got := l.apply(announce("last")).Commands[0].Reason; got != state.ReasonQuotaNodes {
		t.Errorf("one node too many: %q", got)
	}
}

// After any sequence of commands, the membership survives a restore, tampering with it is detected,
// and a removed node stays removed.
func TestMembershipProperties(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		l := newLog(t)
		name := rapid.SampledFrom([]string{"a", "b", "c", "d"})
		removed := map[string]bool{}
		for range rapid.IntRange(0, 30).Draw(t, "commands") {
			n, other, id := name.Draw(t, "node"), name.Draw(t, "other"), byte(rapid.IntRange(1, 3).Draw(t, "id"))
			c := rapid.SampledFrom([]command.Command{
				admit(n, other), announce(n), replace(n, other), remove(n), issue(id, n, other, now+1), redeem(id, byte(len(n))),
			}).Draw(t, "command")
			res := l.apply(c).Commands[0]
			if node, ok := c.(*command.Node); ok && removed[node.Name] && res.Reason == "" {
				t.Fatalf("a removed node changed: %+v", c)
			} else if ok && node.Action == command.NodeRemove && res.Reason == "" {
				removed[node.Name] = true
			}
		}
		img := l.m.Image()
		restored := state.New()
		if err := restored.Restore(img); err != nil {
			t.Fatal(err)
		}
		if !reflect.DeepEqual(restored.Membership(), l.m.Membership()) {
			t.Fatal("the membership was not restored")
		}
		for n := range removed {
			if !restored.Membership().IsRemoved(n) {
				t.Fatalf("removed node %s is no longer removed", n)
			}
		}
		if img.Membership == nil || len(img.Membership.Nodes) == 0 {
			return
		}
		changed := *img.Membership
		changed.Nodes = append([]state.NodeState(nil), changed.Nodes...)
		changed.Nodes[0].AgentAddress += "x"
		img.Membership = &changed
		if state.New().Restore(img) == nil {
			t.Fatal("Restore accepted a tampered membership")
		}
		img.Membership = nil
		if state.New().Restore(img) == nil {
			t.Fatal("Restore accepted a missing membership")
		}
	})
}
