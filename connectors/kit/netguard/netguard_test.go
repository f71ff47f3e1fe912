package netguard

import (
	"errors"
	"net"
	"net/netip"
	"strings"
	"testing"
)

func TestGuard(t *testing.T) {
	blocked := "169.254.169.254 169.254.0.1 ::ffff:169.254.169.254 fe80::1 fe80::1%eth0 febf::1 64:ff9b::a9fe:a9fe " +
		"2002:a9fe:a9fe::1 ::169.254.169.254 0.0.0.0 0.1.2.3 :: 224.0.0.1 ff02::1 255.255.255.255 240.0.0.1 " +
		"100.100.100.200 168.63.129.16 fd00:ec2::254 192.0.0.192 2001::1 fec0::1 ::ffff:0.0.0.0 64:ff9b:1::a9fe:a9fe"
	private := "127.0.0.1 127.8.9.1 ::1 ::ffff:127.0.0.1 10.0.0.1 172.16.0.1 172.31.255.255 192.168.1.1 fc00::1 fdff::1 " +
		"100.64.0.1 198.18.0.1 ::ffff:10.0.0.1 64:ff9b::a00:1 2002:7f00:1::1 ::10.0.0.1"
	public := "8.8.8.8 172.32.0.1 2606:4700::1111 ::ffff:8.8.8.8 100.128.0.1 169.253.255.255 193.168.1.1"
	for _, c := range []struct {
		host      string
		private   bool
		addresses string
		want      bool
		why       string
	}{
		{"desk.example.com", false, blocked, false, "always blocked"},
		{"desk.example.com", true, blocked, false, "blocked despite allow_private"},
		{"169.254.169.254", true, "169.254.169.254", false, "blocked even if configured"},
		{"desk.example.com", false, private, false, "private without allow_private"},
		{"desk.example.com", true, private, true, "private with allow_private"},
		{"desk.example.com", false, public, true, "public"},
		{"127.0.0.1", false, "127.0.0.1 ::ffff:127.0.0.1", true, "the configured address"},
		{"127.0.0.1", false, "127.0.0.2 10.0.0.1 ::1", false, "another address"},
		{"::1", false, "::1", true, "the configured address"},
		{"10.1.2.3", false, "10.1.2.3", true, "the configured address"},
		{"10.1.2.3", false, "10.1.2.4", false, "an adjacent address"},
		{"localhost", false, "127.0.0.1 ::1", true, "localhost"},
		{"dev.localhost.", false, "127.0.0.1", true, "a subdomain of localhost"},
		{"localhost", false, "10.0.0.1", false, "localhost permits only loopback"},
		{"localhost.example.com", false, "127.0.0.1", false, "only looks like localhost"},
		{"2130706433", false, "127.0.0.1", false, "a decimal host is not an address"},
	} {
		g := New(c.host, c.private)
		for text := range strings.FieldsSeq(c.addresses) {
			err := g.Check(netip.MustParseAddr(text))
			if (err == nil) != c.want || err != nil && !errors.Is(err, ErrBlocked) {
				t.Errorf("%s (private %t) to %s: %v, want allowed %t: %s", c.host, c.private, text, err, c.want, c.why)
			}
		}
	}
	if g := New("x", true); g.Check(netip.Addr{}) == nil {
		t.Error("the zero address is allowed")
	}
}

func TestDialChecksTheResolvedAddress(t *testing.T) {
	listener, err := new(net.ListenConfig).Listen(t.Context(), "tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer listener.Close()
	_, port, _ := net.SplitHostPort(listener.Addr().String())
	_, err = New("desk.example.com", false).DialContext(t.Context(), "tcp", "localhost:"+port)
	if !errors.Is(err, ErrBlocked) || !strings.Contains(err.Error(), "in a private network") {
		t.Errorf("without allow_private: %v", err)
	}
	conn, err := New("desk.example.com", true).DialContext(t.Context(), "tcp", "localhost:"+port)
	if err != nil {
		t.Fatalf("with allow_private: %v", err)
	}
	conn.Close()
}
