package recovery

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"github.com/entente-sync/entente/hub/state"
	"github.com/entente-sync/entente/hub/state/command"
	"github.com/entente-sync/entente/proto/platform/atomicfile"
)

func bootstrappedState() *state.Machine {
	m := state.New()
	m.Apply(1, command.Entry{Commands: []command.Command{&command.Bootstrap{Hub: command.HubID{1}, Epoch: 1}}})
	return m
}

// A Seed that is interrupted after any step, or while it writes its marker, leaves a
// directory that CheckComplete rejects and that can be seeded again.
func TestInterruptedSeedCanBeRepeated(t *testing.T) {
	t.Parallel()
	o := SeedOptions{Dir: t.TempDir(), Node: "n1", State: bootstrappedState(), Term: 100, MemTableBytes: 1 << 20}
	if err := os.WriteFile(atomicfile.TempName(o.marker()), []byte("A rest"), 0o600); err != nil {
		t.Fatal(err)
	}
	for done := 1; done < len(o.steps()); done++ {
		for _, step := range o.steps()[:done] {
			if err := step(); err != nil {
				t.Fatal(err)
			}
		}
		if err := CheckComplete(o.Dir); !errors.Is(err, ErrRestoreIncomplete) {
			t.Fatalf("after %d steps: %v, want ErrRestoreIncomplete", done, err)
		}
	}
	if err := Seed(o); err != nil {
		t.Fatal(err)
	}
	if err := CheckComplete(o.Dir); err != nil {
		t.Fatal(err)
	}
	if err := Seed(o); !errors.Is(err, ErrNotEmpty) {
		t.Fatalf("second Seed: %v, want ErrNotEmpty", err)
	}
}

func TestSeedValidatesOptions(t *testing.T) {
	t.Parallel()
	img, term := bootstrappedState(), uint64(1)
	full := t.TempDir()
	if err := os.WriteFile(filepath.Join(full, "unrelated"), nil, 0o600); err != nil {
		t.Fatal(err)
	}
	volume := t.TempDir()
	if err := os.Mkdir(filepath.Join(volume, "lost+found"), 0o700); err != nil {
		t.Fatal(err)
	}
	for name, c := range map[string]struct {
		p    SeedOptions
		want error
	}{
		"a directory in use": {SeedOptions{Dir: full, Node: "n1", State: img, Term: term}, ErrNotEmpty},
		"a fresh volume":     {SeedOptions{Dir: volume, Node: "n1", State: img, Term: term, MemTableBytes: 1 << 20}, nil},
	} {
		if err := Seed(c.p); !errors.Is(err, c.want) || (c.want == nil) != (err == nil) {
			t.Errorf("%s: %v, want %v", name, err, c.want)
		}
	}
	for name, p := range map[string]SeedOptions{
		"no node":  {Dir: t.TempDir(), State: img, Term: 1},
		"no state": {Dir: t.TempDir(), Node: "n1", State: state.New(), Term: 1},
		"no term":  {Dir: t.TempDir(), Node: "n1", State: img},
	} {
		if err := Seed(p); err == nil {
			t.Errorf("%s: accepted", name)
		}
		if left, err := os.ReadDir(p.Dir); err != nil || len(left) > 0 {
			t.Errorf("%s: Seed left files %v, %v", name, left, err)
		}
	}
}
