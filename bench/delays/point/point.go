// Package point is what bench/delays puts before statements: a place at which a
// goroutine may be held up, as a busy machine holds it up.
package point

import (
	"math"
	"math/rand/v2"
	"syscall"
	"time"
)

// Count is how many points are told apart.
const Count = 1 << 20

const (
	passesMax      = 3000 // from then on a point is in a hot loop, and left alone
	delayMaxMillis = 400  // longer than the heartbeat timeout of most tests
)

// Not synchronised: that would order goroutines and hide races from the detector.
var passes [Count]uint32

// Pass may hold up its goroutine for 1 to 400 ms, mostly briefly. chance, from 0 to 1,
// is that of the first pass of point id, which is below Count; it falls with each pass.
//
//go:norace
//go:noinline
func Pass(id int, chance float64) {
	if passes[id] >= passesMax {
		return
	}
	passes[id]++
	if draw := rand.Float64(); draw >= chance || draw >= chance*math.Pow(float64(passes[id]), -0.75) {
		return
	}
	// Not time.Sleep, which would move the clock of a synctest bubble.
	left := syscall.NsecToTimespec(int64(math.Pow(delayMaxMillis, rand.Float64()) * float64(time.Millisecond)))
	for syscall.Nanosleep(&left, &left) != nil { // interrupted
	}
}
