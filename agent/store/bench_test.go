package store

import (
	"encoding/binary"
	"fmt"
	"math/rand/v2"
	"testing"
	"time"
)

// BenchmarkDigest reports the time of an update relative to one that neither looks up the rows it replaces nor stores a
// digest. It alternates between two stores with the same rows, so that both meet the same load of the machine.
func BenchmarkDigest(b *testing.B) {
	const stored = 100_000
	value := make([]byte, 300)
	write := func(numbers []uint64, readsFirst bool) func(Tx) error {
		return func(tx Tx) (err error) {
			for i := 0; i < len(numbers) && err == nil; i++ {
				key := binary.BigEndian.AppendUint64([]byte("r"), numbers[i]*0x9e3779b97f4a7c15) // scatters the keys
				if readsFirst {
					_, _, err = tx.Get(key)
				}
				if err == nil {
					err = tx.Set(key, value)
				}
			}
			return err
		}
	}
	with, without := openStore(b, b.TempDir()), openStore(b, b.TempDir())
	var timeWith, timeWithout time.Duration
	updateBoth := func(b *testing.B, fn func(Tx) error) {
		began := time.Now()
		check(b, with.Update(fn))
		between := time.Now()
		check(b, updateWithoutDigest(without, fn))
		timeWith, timeWithout = timeWith+between.Sub(began), timeWithout+time.Since(between)
	}
	var numbers []uint64
	for n := range uint64(stored) {
		if numbers = append(numbers, n); len(numbers) == 1000 {
			updateBoth(b, write(numbers, false))
			numbers = nil
		}
	}
	rng := rand.New(rand.NewPCG(1, 1))
	for _, readsFirst := range []bool{true, false} {
		for _, rows := range []int{5, 1000} {
			b.Run(fmt.Sprintf("readsFirst=%t/rows=%d", readsFirst, rows), func(b *testing.B) {
				timeWith, timeWithout, numbers = 0, 0, make([]uint64, rows)
				for b.Loop() {
					binary.BigEndian.PutUint64(value, rng.Uint64())
					for i := range numbers {
						if numbers[i] = rng.Uint64(); i%2 == 0 { // every other row exists
							numbers[i] %= stored
						}
					}
					updateBoth(b, write(numbers, readsFirst))
				}
				b.ReportMetric(float64(timeWith)/float64(timeWithout), "with/without")
				b.ReportMetric(float64(timeWith-timeWithout)/float64(b.N*rows), "extra-ns/row")
			})
		}
	}
}

func updateWithoutDigest(s *Badger, fn func(Tx) error) error {
	tx := s.beginUpdate()
	defer tx.discard()
	tx.spare, tx.stored = s.values, nil
	if err := fn(tx); err != nil {
		return err
	}
	changes := make([]change, 0, len(tx.writes))
	for key, value := range tx.writes {
		changes = append(changes, change{key: []byte(key), value: value})
	}
	return s.write(changes, tx.fronts)
}
