package core_test

import (
	"runtime/debug"
	"testing"
)

func TestMain(m *testing.M) {
	debug.SetGCPercent(800) // the tests make much garbage, and keep little
	m.Run()
}
