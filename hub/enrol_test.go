//go:build integration

package hub_test

import (
	"context"
	"crypto/x509"
	"encoding/json"
	"io"
	"net"
	"net/http"
	"reflect"
	"sync"
	"testing"
	"time"

	"github.com/entente-sync/entente/hub"
	"github.com/entente-sync/entente/hub/admin"
	"github.com/entente-sync/entente/hub/enroll"
	"github.com/entente-sync/entente/hub/hubtest"
	"github.com/entente-sync/entente/hub/replica"
	"github.com/entente-sync/entente/hub/replica/transport"
	"github.com/entente-sync/entente/proto/identity/authority"
)

// startWithAuthority starts a hub in which every node can sign certificates.
func startWithAuthority(tb testing.TB, size int) *hubtest.Cluster {
	tb.Helper()
	return startWithAuthorityAndClock(tb, size, time.Now)
}

func startWithAuthorityAndClock(tb testing.TB, size int, now func() time.Time) *hubtest.Cluster {
	tb.Helper()
	signer, err := authority.New("signer", time.Now)
	if err != nil {
		tb.Fatal(err)
	}
	return hubtest.StartStable(tb, size, tickets(), func(cfg *hub.Config) { cfg.Sign, cfg.Now = signer.Sign, now })
}

// createToken creates a join token on the leader.
func createToken(tb testing.TB, c *hubtest.Cluster, node string, until time.Time) enroll.Token {
	tb.Helper()
	t, request, err := enroll.New(c.ID(), node, "", string(c.Authority().CertPEM()), until)
	if err != nil {
		tb.Fatal(err)
	}
	hubtest.Eventually(tb, "a token", func() bool { return hub.Issue(tb.Context(), c.Leader().Hub(), request) == nil })
	return t
}

// All invalid tokens get the same error and consume nothing: the valid token still works
// afterwards, once.
func TestInvalidTokensAreRejectedAlike(t *testing.T) {
	wall := &clock{now: time.Now()}
	c := startWithAuthorityAndClock(t, 3, wall.Now)
	good := createToken(t, c, "n4", time.Now().Add(time.Hour))
	late := createToken(t, c, "n5", wall.Now().Add(time.Second))
	at := c.Leader()
	try := func(with enroll.Token) string {
		_, err := enroll.Enrol(t.Context(), at.NodeAddress(), with, "localhost:7001", "localhost:7002")
		return codeOf(err)
	}
	awaitAnnouncements(t, at)
	wall.add(2 * time.Second)
	before := at.Hub().State().Membership()
	for name, change := range map[string]func(*enroll.Token){
		"expired":        func(t *enroll.Token) { *t = late },
		"another name":   func(t *enroll.Token) { t.Node = "n6" },
		"another secret": func(t *enroll.Token) { t.Secret = late.Secret },
		"an unknown id":  func(t *enroll.Token) { t.ID = "0011223344556677" },
		"no hex":         func(t *enroll.Token) { t.Secret = "sesame" },
	} {
		wrong := good
		change(&wrong)
		if code := try(wrong); code != "token.invalid" {
			t.Errorf("%s: %q", name, code)
		}
	}
	if after := at.Hub().State().Membership(); !reflect.DeepEqual(before.Nodes, after.Nodes) {
		t.Errorf("the nodes were %+v and are %+v", before.Nodes, after.Nodes)
	}
	if code := try(good); code != "" {
		t.Errorf("the right token: %q", code)
	}
	if code := try(good); code != "token.invalid" { // with a different key
		t.Errorf("a spent token: %q", code)
	}
	hubtest.Eventually(t, "a bound on tries", func() bool { return try(late) == "enrol.rate" })
}

// If several callers use one token at different nodes, exactly one succeeds.
func TestTokenRace(t *testing.T) {
	c := startWithAuthority(t, 3)
	one := createToken(t, c, "n4", time.Now().Add(time.Hour))
	leader := c.Leader().Hub()
	for _, n := range c.Nodes() {
		hubtest.Eventually(t, "the token at "+n.Name, func() bool {
			return len(n.Hub().State().Membership().Tokens) == 1 && n.Hub().Status().Leader == leader.Node().Name
		})
	}
	var mu sync.Mutex
	codes := map[string]int{}
	var all sync.WaitGroup
	for i := range 6 {
		all.Go(func() {
			_, err := enroll.Enrol(t.Context(), c.Nodes()[i%3].NodeAddress(), one, "localhost:7001", "localhost:7002")
			mu.Lock()
			defer mu.Unlock()
			codes[codeOf(err)]++
		})
	}
	all.Wait()
	if codes[""] != 1 || codes["token.invalid"] != 5 {
		t.Fatalf("answers by code: %v", codes)
	}
}

// A lost response does not waste the token: the same key may retry, but no other key.
func TestEnrollCanBeRetriedWithSameKey(t *testing.T) {
	c := startWithAuthority(t, 3)
	one := createToken(t, c, "n4", time.Now().Add(time.Hour))
	key, err := enroll.NewKey()
	if err != nil {
		t.Fatal(err)
	}
	at := c.Leader().NodeAddress()
	for range 2 {
		if _, err := enroll.EnrolKey(t.Context(), at, one, "localhost:7001", "localhost:7002", key, nil); err != nil {
			t.Fatal(err)
		}
	}
	if _, err := enroll.Enrol(t.Context(), at, one, "localhost:7001", "localhost:7002"); codeOf(err) != "token.invalid" {
		t.Fatalf("another key: %v", err)
	}
}

// If no node has the CA key, a caller with a copy of it and a token can enroll. A different CA does
// not consume the token.
func TestEnrollWithCopyOfAuthority(t *testing.T) {
	c := hubtest.StartStable(t, 2, tickets(), nil)
	one := createToken(t, c, "n4", time.Now().Add(time.Hour))
	try := func(own *authority.Authority) (enroll.Granted, error) {
		key, err := enroll.NewKey()
		if err != nil {
			t.Fatal(err)
		}
		return enroll.EnrolKey(t.Context(), c.Leader().NodeAddress(), one, "localhost:7001", "localhost:7002", key, own)
	}
	foreign, err := authority.New("foreign", time.Now)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := try(nil); codeOf(err) != "enrol.authority" {
		t.Errorf("without an authority: %v", err)
	}
	if _, err := try(foreign); err == nil {
		t.Error("another authority will do")
	}
	granted, err := try(c.Authority())
	if err != nil {
		t.Fatal(err)
	}
	if _, err := authority.TLSConfig(granted.Pair, granted.CA); err != nil {
		t.Error(err)
	}
	if _, err := try(c.Authority()); codeOf(err) != "token.invalid" {
		t.Errorf("with a spent token: %v", err)
	}
}

// A node that has enrolled but not joined can be removed, which revokes a certificate obtained with
// a stolen token.
func TestRemoveNodeThatHasNotJoined(t *testing.T) {
	c := startWithAuthority(t, 3)
	stolen := createToken(t, c, "n4", time.Now().Add(time.Hour))
	if _, err := enroll.Enrol(t.Context(), c.Leader().NodeAddress(), stolen, "localhost:7001", "localhost:7002"); err != nil {
		t.Fatal(err)
	}
	hubtest.Eventually(t, "the removal of n4", func() bool {
		err := c.Leader().Hub().RemoveMember(t.Context(), admin.Remove{Node: "n4"})
		switch codeOf(err) {
		case "", "node.removed":
			return true
		case "leader.none", "leader.lost":
			return false
		}
		t.Fatal(err)
		return false
	})
	for _, n := range c.Nodes() {
		hubtest.Eventually(t, "word of it at "+n.Name, func() bool { return n.Hub().State().Membership().IsRemoved("n4") })
	}
	awaitMembers(t, c, "the three", func(m admin.Members) bool { return roles(m) == "n1=voter n2=voter n3=voter" })
	if err := c.Leader().Hub().RemoveMember(t.Context(), admin.Remove{Node: "n5"}); codeOf(err) != replica.RefusedUnknown {
		t.Errorf("a name that nobody ever had: %v", err)
	}
}

// Every anonymous request counts against the rate limit, even for an unknown path, and needs its
// own connection.
func TestAnonymousRequestsAreRateLimited(t *testing.T) {
	c := startWithAuthority(t, 3)
	at := c.Leader().NodeAddress()
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(c.Authority().CertPEM())
	client := http.Client{Transport: &http.Transport{DialContext: func(ctx context.Context, _, _ string) (net.Conn, error) {
		return transport.DialEnroll(ctx, at, c.ID(), roots)
	}}}
	ask := func() *http.Response {
		req, err := http.NewRequestWithContext(t.Context(), http.MethodGet, "http://hub/v1/nothing", http.NoBody)
		if err != nil {
			t.Fatal(err)
		}
		resp, err := client.Do(req)
		if err != nil {
			t.Fatal(err)
		}
		defer resp.Body.Close()
		if _, err := io.Copy(io.Discard, resp.Body); err != nil {
			t.Fatal(err)
		}
		if !resp.Close {
			t.Fatal("the connection may be used again")
		}
		return resp
	}
	if status := ask().StatusCode; status != http.StatusNotFound {
		t.Fatalf("status %d", status)
	}
	hubtest.Eventually(t, "a bound on requests", func() bool { return ask().StatusCode == http.StatusTooManyRequests })
}

// FuzzEnroll sends arbitrary enrollment requests. None may consume a token or admit a node.
func FuzzEnroll(f *testing.F) {
	c := startWithAuthority(f, 1)
	good := createToken(f, c, "n4", time.Now().Add(time.Hour))
	at := c.Leader().Hub()
	f.Fuzz(func(t *testing.T, body []byte) {
		var e admin.Enrol
		if json.Unmarshal(body, &e) != nil {
			return
		}
		before := at.State().Membership()
		for _, secret := range []string{e.Secret, good.Secret} { // the secret alone must not be enough
			e.Secret = secret
			if got, err := hub.EnrolRaw(t.Context(), at, e); err == nil {
				t.Fatalf("%s enrolled: %+v", body, got)
			}
		}
		if !reflect.DeepEqual(before, at.State().Membership()) {
			t.Fatalf("%s changed the roster", body)
		}
	})
}
