package pacts

import "testing"

func TestTermsAreKnownBeforeThePactIsActive(t *testing.T) {
	w := newWorld(t)
	acme, globex := w.add("acme"), w.add("globex")
	expect := func(a *testAgent, when string, known bool) {
		t.Helper()
		if p, _ := a.Terms(ops); (p != nil) != known || known && p.Version != 1 {
			t.Errorf("%s, the terms are %v", when, p)
		}
	}
	code := acme.invite("globex")
	acme.restart()
	expect(acme, "after inviting", true)
	expect(globex, "before accepting", false)
	must(0, globex.join(code))
	expect(globex, "after accepting", true)
	w.settle()
	acme.proposeTerms(withField(terms("acme", "globex")))
	expect(acme, "while version 2 is proposed", true)
	globex.leave()
	expect(globex, "after leaving", false)
}
