// Command release builds the files of a release into dist/. Run it with make release or make image
// at the root of a Git checkout. docs/develop/release.md lists the files.
//
// The output depends only on the source, the version and the Go toolchain. All timestamps are the
// time of the commit, or SOURCE_DATE_EPOCH if that is set.
package main

import (
	"cmp"
	"crypto/sha256"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

const (
	module       = "github.com/entente-sync/entente"
	dist         = "dist"
	allPlatforms = "linux/amd64 linux/arm64 darwin/amd64 darwin/arm64 windows/amd64"
)

func main() {
	version := flag.String("version", "", "version of a trial build, such as v1.2.3 (default: the version in the source)")
	platforms := flag.String("platforms", "", "platforms, separated by spaces or commas (default: "+allPlatforms+")")
	image := flag.Bool("image", false, "only build the image for this machine, with a container engine")
	engine := flag.String("engine", "", "command of the container engine (default: docker, podman or buildah)")
	tag := flag.String("tag", "", "name of the image (default: entente:VERSION)")
	flag.Parse()
	err := withBuilder(*version, func(b *builder) error {
		if *image {
			return b.buildLocalImage(*engine, *tag)
		}
		return b.release(*platforms)
	})
	if err != nil {
		fmt.Fprintln(os.Stderr, "release:", err)
		os.Exit(1)
	}
}

// builder builds the files of one version.
type builder struct {
	source
	work string // a temporary directory
}

func withBuilder(version string, build func(*builder) error) error {
	src, err := readSource(version)
	if err != nil {
		return err
	}
	work, err := os.MkdirTemp("", "entente-release-*")
	if err != nil {
		return err
	}
	defer os.RemoveAll(work)
	return build(&builder{src, work})
}

// platform is a value of GOOS and one of GOARCH.
type platform struct{ os, arch string }

func parsePlatforms(list string) ([]platform, error) {
	names := strings.Fields(strings.ReplaceAll(cmp.Or(list, allPlatforms), ",", " "))
	slices.Sort(names)
	var platforms []platform
	for _, name := range slices.Compact(names) {
		if !slices.Contains(strings.Fields(allPlatforms), name) {
			return nil, fmt.Errorf("PLATFORMS: %q is not supported; choose from %s", name, allPlatforms)
		}
		goos, goarch, _ := strings.Cut(name, "/")
		platforms = append(platforms, platform{goos, goarch})
	}
	return platforms, nil
}

// release replaces dist. It writes the checksums last, so a directory that has them is complete.
func (b *builder) release(list string) error {
	platforms, err := parsePlatforms(list)
	if err != nil {
		return err
	}
	manuals, err := b.manuals()
	if err != nil {
		return err
	}
	monitoring, err := monitoringFiles()
	if err != nil {
		return err
	}
	if err := os.RemoveAll(dist); err != nil {
		return err
	}
	if err := os.Mkdir(dist, 0o755); err != nil {
		return err
	}
	var layers []layer
	for _, p := range platforms {
		prog, err := b.compile(p)
		if err != nil {
			return err
		}
		files := slices.Concat([]file{prog.binary}, prog.licenses, manuals, monitoring)
		if err := b.writeArchive(p, files); err != nil {
			return err
		}
		if err := b.writeSBOM(p, prog.path); err != nil {
			return err
		}
		if p.os != "linux" {
			continue
		}
		if err := b.writePackages(p, files); err != nil {
			return err
		}
		l, err := b.imageLayer(p, prog)
		if err != nil {
			return err
		}
		layers = append(layers, l)
	}
	if len(layers) > 0 {
		if err := b.writeImage(layers); err != nil {
			return err
		}
	}
	return writeChecksums()
}

// name returns the name of a platform's files, without an extension.
func (b *builder) name(p platform) string {
	return fmt.Sprintf("entente_%s_%s_%s", b.version, p.os, p.arch)
}

// writeChecksums writes SHA256SUMS in the format of sha256sum, and lists the files.
func writeChecksums() error {
	entries, err := os.ReadDir(dist)
	if err != nil {
		return err
	}
	var sums []byte
	for _, e := range entries {
		path := filepath.Join(dist, e.Name())
		data, err := os.ReadFile(path)
		if err != nil {
			return err
		}
		sums = fmt.Appendf(sums, "%x  %s\n", sha256.Sum256(data), e.Name())
		fmt.Printf("%6.1f MB  %s\n", float64(len(data))/1e6, path)
	}
	return os.WriteFile(filepath.Join(dist, "SHA256SUMS"), sums, 0o644)
}
