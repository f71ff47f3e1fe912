package store

// Pin implements state.Source.
func (s *Store) Pin(index uint64) (release func()) {
	s.pinMu.Lock()
	defer s.pinMu.Unlock()
	s.pins[index]++
	return func() {
		s.pinMu.Lock()
		defer s.pinMu.Unlock()
		if s.pins[index]--; s.pins[index] == 0 {
			delete(s.pins, index)
		}
	}
}

// recordCheckpoint records the newest checkpoint's timestamp, and returns the oldest timestamp that
// must stay readable. Besides pinned checkpoints that includes the previous one, from which
// state.Machine reads until MarkPersisted is called.
func (s *Store) recordCheckpoint(index, ts, prevIndex uint64) uint64 {
	s.pinMu.Lock()
	defer s.pinMu.Unlock()
	s.timestamps[index] = ts
	oldest := ts
	for i, at := range s.timestamps {
		if i != index && i != prevIndex && s.pins[i] == 0 {
			delete(s.timestamps, i)
			continue
		}
		oldest = min(oldest, at)
	}
	return oldest
}

// clearCheckpoints forgets the checkpoints of a replaced database.
func (s *Store) clearCheckpoints() {
	s.pinMu.Lock()
	defer s.pinMu.Unlock()
	clear(s.timestamps)
}

func (s *Store) timestampOf(index uint64) (ts uint64, ok bool) {
	s.pinMu.Lock()
	defer s.pinMu.Unlock()
	ts, ok = s.timestamps[index]
	return ts, ok
}
