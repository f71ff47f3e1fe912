//go:build long

package soak

import (
	"flag"
	"os"
	"testing"
)

var (
	duration = flag.Duration("duration", FullDuration, "how long the people work; a shorter run is a trial, which judges neither leaks nor expiries")
	seed     = flag.Uint64("seed", 1, "seed of the actions")
	keep     = flag.String("keep", "", "directory in which to keep the samples, logs, profiles and traces of failed tickets")
	binary   = flag.String("binary", "", "absolute path of a program that Build has made, instead of building one")
)

func TestSoak(t *testing.T) {
	o := Options{Binary: *binary, Duration: *duration, Seed: *seed, Keep: *keep}
	if o.Keep != "" {
		must(t, os.MkdirAll(o.Keep, 0o700))
	}
	if o.Binary == "" {
		o.Binary = Build(t)
	}
	Run(t, o)
}
