package replica

import "github.com/entente-sync/entente/hub/command"

// dispute is the newest dispute that a node knows of, by the entries whose tallies
// began and ended it; zero is none. It is durable at once and so ahead of the
// checkpoint, from which a node that starts applies older tallies once more.
type dispute struct{ began, ended uint64 }

var (
	keyDisputeBegan = []byte("disputed")
	keyDisputeEnded = []byte("dispute-ended")
)

func (d dispute) open() bool { return d.began > d.ended }

// after returns what the verdict of entry index makes of d.
func (d dispute) after(index uint64, verdict command.Verdict) dispute {
	switch {
	case index <= max(d.began, d.ended): // replayed
	case verdict == command.VerdictDisputed && !d.open():
		d.began = index
	case verdict == command.VerdictAgreed && d.open():
		d.ended = index
	}
	return d
}

// write makes d durable, if the value that it came after is: they differ in the
// newer entry alone, so a crash leaves one or the other.
func (d dispute) write(s *stableStore) error {
	if d.open() {
		return s.SetUint64(keyDisputeBegan, d.began)
	}
	return s.SetUint64(keyDisputeEnded, d.ended)
}

func readDispute(s *stableStore) (d dispute, err error) {
	if d.began, err = s.GetUint64(keyDisputeBegan); err != nil {
		return d, err
	}
	d.ended, err = s.GetUint64(keyDisputeEnded)
	return d, err
}
