package csv_test

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"testing"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/csv"
	"github.com/entente-sync/entente/crdt/value"
)

// open opens the file as another program does, and returns a function that writes to it.
func (f *fixture) open(flag int) (file *os.File, write func(string)) {
	if runtime.GOOS == "windows" {
		f.t.Skip("Windows does not replace an open file")
	}
	file, err := os.OpenFile(filepath.Join(f.dir, "data.csv"), os.O_WRONLY|flag, 0)
	check(f.t, err)
	f.t.Cleanup(func() { _ = file.Close() })
	return file, func(text string) {
		_, err := file.WriteString(text)
		check(f.t, err)
	}
}

func (f *fixture) hiddenFiles() []string {
	names, err := filepath.Glob(filepath.Join(f.dir, ".*.entente"))
	check(f.t, err)
	return names
}

// checkAppends needs a file with the row 1,a.
func checkAppends(f *fixture) {
	f.wantChanges("1")
	file, write := f.open(os.O_APPEND)
	for i := range 10 {
		check(f.t, f.write(update("1", "n", value.Text(fmt.Sprint(i)))))
	}
	write("2,b\n3,c\n")
	f.wantChanges("1 2 3")
	check(f.t, f.write(create(fields{"id": value.Text("4"), "n": value.Text("d")})))

	write("5,12")
	f.restart()
	f.wantChanges("1 2 3 4 5")
	f.wantHeld("5", "may be cut off")
	check(f.t, f.write(create(fields{"id": value.Text("6"), "n": value.Text("f")})))
	write("9.50\n7,g\n")
	check(f.t, file.Close())
	f.wantChanges("5 6 7")
	f.wantContent("id,n\n1,9\n2,b\n3,c\n4,d\n6,f\n5,129.50\n7,g\n")
}

func TestRowsAppendedToAReplacedFile(t *testing.T) {
	f := newFixture(t, csv.Scope{}, "id,n\n1,a\n")
	checkAppends(f)
	if names := f.hiddenFiles(); runtime.GOOS == "linux" && len(names) > 0 {
		t.Errorf("the closed files %q remain", names)
	}
}

func TestAppendToALastLineWithoutEnding(t *testing.T) {
	f := newFixture(t, csv.Scope{}, "id,n\n1,a")
	f.wantChanges("1")
	_, write := f.open(os.O_APPEND)
	check(t, f.write(create(fields{"id": value.Text("2"), "n": value.Text("b")})))
	write("\n3,c\n")
	f.wantChanges("2 3")
	f.wantContent("id,n\n1,a\n2,b\n\n3,c\n")
}

func TestSaveToAReplacedFile(t *testing.T) {
	f := newFixture(t, csv.Scope{}, "id,n\n1,a\n2,a\n")
	f.wantChanges("1 2")
	file, write := f.open(0)
	check(t, f.write(create(fields{"id": value.Text("3"), "n": value.Text("c")})))
	write("id,n\n1,saved\n2,a\n")
	check(t, file.Close())
	f.wantChanges("1 3")
	f.wantContent("id,n\n1,saved\n2,a\n3,c\n")
}

func TestSavesOfTwoProgramsWait(t *testing.T) {
	f := newFixture(t, csv.Scope{}, "id,n\n1,a\n2,a\n")
	f.wantChanges("1 2")
	_, write := f.open(0)
	check(t, f.write(update("1", "n", value.Text("b"))))
	f.put("data.csv", "id,n\n1,b\n2,second\n")
	f.wantChanges("1 2")
	write("id,n\n1,first\n2,a\n")
	_, err := f.changes()
	hidden := f.hiddenFiles()[0]
	wantError(t, err, connectors.ClassUnavailable, filepath.Base(hidden))
	check(t, os.Remove(hidden))
	f.wantChanges("")
	f.wantContent("id,n\n1,b\n2,second\n")
}

// crashingState fails from its nth Set on.
type crashingState struct {
	connectors.MemoryState
	left int
}

func (s *crashingState) Set(key string, v []byte) error {
	if s.left--; s.left < 0 {
		return errors.New("crashed")
	}
	return s.MemoryState.Set(key, v)
}

func TestCrashDuringAMerge(t *testing.T) {
	const many = 1000
	for sets := range 5 {
		f, state := newFixture(t, csv.Scope{}, "id,n\n1,a\n"), &crashingState{left: many}
		f.env.State = state
		f.restart()
		f.wantChanges("1")
		_, write := f.open(os.O_APPEND)
		check(t, f.write(update("1", "n", value.Text("b"))))
		write("2,b\n")
		state.left = sets
		_, _ = f.changes() // it fails unless the crash comes too late
		state.left = many
		write("3,c\n")
		f.restart()
		f.wantChanges("1 2 3")
		f.wantContent("id,n\n1,b\n2,b\n3,c\n")
	}
}
