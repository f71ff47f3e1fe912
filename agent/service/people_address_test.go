package service

import "testing"

func TestOnlyWholeAddressesMatch(t *testing.T) {
	a, err := parseAddress(" Ann_Lee@Example.org ")
	if err != nil {
		t.Fatal(err)
	}
	for want, texts := range map[bool][]string{
		true: {
			"ann_lee@example.org", "Ask ANN_LEE@example.ORG.", `ask ann\_lee@example.org, please`, "[Ann](mailto:ann_lee@example.org)", "'ann_lee@example.org'",
			"_ann_lee@example.org_", "?to=ann_lee%40example.org&x", "joann_lee@example.org or ann_lee@example.org", "请联系ann_lee@example.org谢谢", "so...ann_lee@example.org...yes",
		},
		false: {
			"", "joann_lee@example.org", "jo.ann_lee@example.org", `jo\_ann\_lee@example.org`, "x+ann_lee@example.org", "o'ann_lee@example.org", "éann_lee@example.org",
			"ann_lee@example.org.uk", "ann_lee@example.organic", "ann_lee@example.org-mail.net", "ann_lee@examplexorg",
		},
	} {
		for _, text := range texts {
			if a.isIn(text) != want {
				t.Errorf("isIn(%q) = %t", text, !want)
			}
		}
	}
	for _, text := range []string{"", "ann", "@example.org", "ann@", "a@example.org, b@example.org"} {
		if _, err := parseAddress(text); err == nil {
			t.Errorf("%q is accepted", text)
		}
	}
}

func TestRedact(t *testing.T) {
	for _, c := range []struct{ address, text, want string }{
		{"ann@example.org", "user Ann@Example.org, since 2027", "user [erased], since 2027"},
		{"ann@example.org", "Ann <ann@example.org>,joann@example.org", "Ann <[erased]>,joann@example.org"},
		{"ann@example.org", "GET /users?q=ann%40example.org: 200", "GET /users?q=[erased]: 200"},
		{"ann@example.org", "ann@example.org.uk", "ann@example.org.uk"},
		{`"a b"@example.org`, "from a b@example.org", "[erased]"},
		{"a@b.de", "a@b.de", "*"},
	} {
		a, err := parseAddress(c.address)
		if got := a.redact(c.text); err != nil || got != c.want {
			t.Errorf("%q: got %q, want %q; error %v", c.text, got, c.want, err)
		}
	}
}

func TestOtherSpellingsOfAnAddressMatch(t *testing.T) {
	for _, c := range []struct {
		search, text string
		want         bool
	}{
		{"o'malley@example.org", "ask o’malley@example.org", true},
		{"o’malley@example.org", "ask ‘o'malley@example.org’", true},
		{"o'malley@example.org", "o&rsquo;malley&commat;example.org", true},
		{"o'malley@example.org", "mailto:o%27malley%40example.org?subject=100%", true},
		{"o'malley@example.org", `o\'malley@example.org`, true},
		{"malley@example.org", "o’malley@example.org", false},
		{"ann@example.org", "l’adresse d’ann@example.org", true},
		{"ann@example.org", "mad'ann@example.org", false},
		{"ann@example.org", "?to=%3Cann@example.org%3E", true},
		{"ann@example.org", "?a=1&not=ann@example.org", true},
		{"ann@example.org", "ａｎｎ＠example.org", true},
		{"ann-lee@example.org", "ann\u2011lee@\u200bexam\u00adple.org", true},
		{"josé@example.org", "jose\u0301@example.org", true},
		{"ann@münchen.example", "ann@xn--mnchen-3ya.example.", true},
		{"ann@XN--mnchen-3ya.example", "Ann@MÜNCHEN.example", true},
		{"ann@münchen.example", "ann@munchen.example", false},
	} {
		a, err := parseAddress(c.search)
		if err != nil || a.isIn(c.text) != c.want {
			t.Errorf("%q in %q: want %t; error %v", c.search, c.text, c.want, err)
		}
	}
	if a, err := parseAddress("o'malley@münchen.example"); err != nil || !a.is(" O’Malley@xn--mnchen-3ya.example") {
		t.Errorf("a field with another spelling does not match; error %v", err)
	}
}
