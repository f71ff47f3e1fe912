package main

import (
	"cmp"
	"fmt"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/entente-sync/entente/proto/build"
)

// source identifies what is released.
type source struct {
	version  string // without the leading v
	commit   string
	modified bool
	time     time.Time
}

// versionPattern accepts semantic versions without build metadata, which an image tag cannot hold.
var versionPattern = regexp.MustCompile(`^v?(0|[1-9]\d*)(\.(0|[1-9]\d*)){2}(-[0-9A-Za-z]+([.-][0-9A-Za-z]+)*)?$`)

// readSource describes the checkout in the current directory. version may be empty.
func readSource(version string) (source, error) {
	head, err := output(nil, "git", "log", "-1", "--no-show-signature", "--format=%H %ct")
	if err != nil {
		return source{}, fmt.Errorf("a release is built from a Git checkout: %w", err)
	}
	commit, epoch, _ := strings.Cut(head, " ")
	if override := os.Getenv("SOURCE_DATE_EPOCH"); override != "" {
		epoch = override
	}
	seconds, err := strconv.ParseInt(epoch, 10, 64)
	if err != nil {
		return source{}, fmt.Errorf("SOURCE_DATE_EPOCH: %q is not a number of seconds since 1970", epoch)
	}
	changes, err := output(nil, "git", "status", "--porcelain")
	if err != nil {
		return source{}, err
	}
	tags, err := output(nil, "git", "tag", "--points-at", "HEAD", "--list", "v[0-9]*")
	if err != nil {
		return source{}, err
	}
	version, err = chooseVersion(build.Version, version, strings.Fields(tags))
	if err != nil {
		return source{}, err
	}
	return source{version: version, commit: commit, modified: changes != "", time: time.Unix(seconds, 0).UTC()}, nil
}

// chooseVersion returns the version to build, without the leading v: asked, or else the version in the source. tags
// are the version tags of the commit. If there are any, one must name the version in the source, because a program
// from "go install" of that tag knows no other.
func chooseVersion(inSource, asked string, tags []string) (string, error) {
	if len(tags) > 0 && !slices.Contains(tags, "v"+inSource) {
		return "", fmt.Errorf("the commit has the tag %s, but proto/build/build.go has the version %s; see docs/develop/release.md", tags[0], inSource)
	}
	version := cmp.Or(asked, inSource)
	if !versionPattern.MatchString(version) {
		return "", fmt.Errorf("VERSION: %q is not a version such as v1.2.3 or v1.2.3-rc.1", version)
	}
	return strings.TrimPrefix(version, "v"), nil
}

// output runs a program with additional environment variables, and returns its trimmed standard
// output. Its standard error is passed through.
func output(env []string, program string, args ...string) (string, error) {
	cmd := exec.Command(program, args...)
	cmd.Env, cmd.Stderr = append(os.Environ(), env...), os.Stderr
	out, err := cmd.Output()
	if err != nil {
		return "", fmt.Errorf("%s %s: %w", program, strings.Join(args, " "), err)
	}
	return strings.TrimSpace(string(out)), nil
}
