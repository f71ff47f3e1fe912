package replica

import (
	"github.com/entente-sync/entente/hub/replica/raftlog"
	"github.com/entente-sync/entente/hub/state/command"
)

// dispute is a period in which the nodes' states differ and none has a majority (see ErrDisputed).
// It holds the log indexes of the Tally commands that began and ended the latest one. It is saved
// immediately, so it can be ahead of the checkpoint from which a restarted node replays older
// tallies.
type dispute struct{ began, ended uint64 }

var (
	keyDisputeBegan = []byte("disputed")
	keyDisputeEnded = []byte("dispute-ended")
)

func (d dispute) isOpen() bool { return d.began > d.ended }

// withVerdict returns d updated by the verdict of the tally at index.
func (d dispute) withVerdict(index uint64, verdict command.Verdict) dispute {
	switch {
	case index <= max(d.began, d.ended): // an old tally, replayed after a restart
	case verdict == command.VerdictDisputed && !d.isOpen():
		d.began = index
	case verdict == command.VerdictAgreed && d.isOpen():
		d.ended = index
	}
	return d
}

// save stores d. Successive values differ only in the greater index, so one write suffices and a
// crash leaves the old value or the new one.
func (d dispute) save(s *raftlog.StableStore) error {
	if d.isOpen() {
		return s.SetUint64(keyDisputeBegan, d.began)
	}
	return s.SetUint64(keyDisputeEnded, d.ended)
}

func loadDispute(s *raftlog.StableStore) (d dispute, err error) {
	if d.began, err = s.GetUint64(keyDisputeBegan); err != nil {
		return d, err
	}
	d.ended, err = s.GetUint64(keyDisputeEnded)
	return d, err
}
