package conformance_test

func quietMutants() []mutant {
	return []mutant{
		{"quiet-write", "hides the entry to avoid mail", onWrite(func(w *write) { w.Entry.Internal = w.Quiet })},
		{"quiet-no-notifications", "ignores the flag", onWrite(func(w *write) { w.Quiet = false })},
	}
}
