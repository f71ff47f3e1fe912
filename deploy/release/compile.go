package main

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

// program is the entente binary for one platform, and the licenses of the code in it.
type program struct {
	path     string
	binary   file
	licenses []file
}

// goEnv overrides the settings of the user that would change the binary. GOFLAGS needs a value,
// because an empty variable does not override go env -w.
func (p platform) goEnv() []string {
	return []string{
		"GOOS=" + p.os, "GOARCH=" + p.arch, "CGO_ENABLED=0", "GOAMD64=v1", "GOARM64=v8.0",
		"GOFLAGS=-mod=readonly", "GOWORK=off", "GOFIPS140=off",
	}
}

func (b *builder) compile(p platform) (program, error) {
	fmt.Printf("building entente v%s for %s/%s\n", b.version, p.os, p.arch)
	name := "entente"
	if p.os == "windows" {
		name += ".exe"
	}
	path := filepath.Join(b.work, p.os+"_"+p.arch, name)
	ldflags := fmt.Sprintf("-s -w -X %[1]s.version=%[2]s -X %[1]s.commit=%[3]s -X %[1]s.modified=%[4]t",
		module+"/proto/build", b.version, b.commit, b.modified)
	// VCS stamping is off, because its result depends on the tags that a clone has fetched.
	if _, err := output(p.goEnv(), "go", "build", "-trimpath", "-buildvcs=false", "-ldflags", ldflags, "-o", path, "./cmd/entente"); err != nil {
		return program{}, err
	}
	binary, err := os.ReadFile(path)
	if err != nil {
		return program{}, err
	}
	license, err := os.ReadFile("LICENSE")
	if err != nil {
		return program{}, err
	}
	notices, err := thirdPartyNotices(p)
	if err != nil {
		return program{}, err
	}
	return program{
		path:     path,
		binary:   file{name: name, data: binary, mode: 0o755},
		licenses: []file{textFile("LICENSE", license), textFile("THIRD_PARTY_NOTICES", notices)},
	}, nil
}

var licenseName = regexp.MustCompile(`(?i)^(licen[cs]e|copying|notice|patents)([-.][a-z0-9]+)?(\.md|\.txt)?$`)

// thirdPartyNotices returns the license files of the modules in a platform's binary. A module
// without one is an error.
func thirdPartyNotices(p platform) ([]byte, error) {
	list, err := output(p.goEnv(), "go", "list", "-buildvcs=false", "-deps", "-f",
		"{{with .Module}}{{if not .Main}}{{.Path}} {{.Version}}\t{{.Dir}}{{end}}{{end}}", "./cmd/entente")
	if err != nil {
		return nil, err
	}
	modules := strings.Split(list, "\n")
	slices.Sort(modules)
	text := []byte("Entente contains the following Go modules. It also contains the Go standard library, which has the\n" +
		"same license as golang.org/x/sys.\n")
	for _, line := range slices.Compact(modules) {
		name, dir, _ := strings.Cut(line, "\t")
		entries, err := os.ReadDir(dir)
		if err != nil {
			return nil, err
		}
		entries = slices.DeleteFunc(entries, func(e os.DirEntry) bool {
			return e.IsDir() || !licenseName.MatchString(e.Name()) || filepath.Ext(e.Name()) == ".go"
		})
		if len(entries) == 0 {
			return nil, fmt.Errorf("module %s has no license file in %s", name, dir)
		}
		for _, e := range entries {
			license, err := os.ReadFile(filepath.Join(dir, e.Name()))
			if err != nil {
				return nil, err
			}
			text = fmt.Appendf(text, "\n======== %s: %s\n\n%s", name, e.Name(), license)
		}
	}
	return appendConsoleLicenses(text)
}

// appendConsoleLicenses appends the licenses of the scripts, icons and font that the console embeds.
func appendConsoleLicenses(text []byte) ([]byte, error) {
	const dir = "cmd/entente/console/web/static/vendor"
	entries, err := os.ReadDir(dir)
	if err != nil {
		return nil, err
	}
	for _, e := range entries {
		if name, ok := strings.CutSuffix(e.Name(), ".LICENSE"); ok {
			license, err := os.ReadFile(filepath.Join(dir, e.Name()))
			if err != nil {
				return nil, err
			}
			text = fmt.Appendf(text, "\n======== %s, in the web console\n\n%s", name, license)
		}
	}
	return text, nil
}

// writeSBOM writes the CycloneDX document of a binary.
func (b *builder) writeSBOM(p platform, binary string) error {
	text, err := output(nil, ".ci/tool", "cyclonedx-gomod", "bin", "-json", "-std", "-noserial", "-version", "v"+b.version, binary)
	if err != nil {
		return err
	}
	var sbom map[string]any
	if err := json.Unmarshal([]byte(text), &sbom); err != nil {
		return fmt.Errorf("output of cyclonedx-gomod: %w", err)
	}
	metadata, _ := sbom["metadata"].(map[string]any)
	tools, ok := metadata["tools"].([]any)
	if !ok {
		return fmt.Errorf("output of cyclonedx-gomod for %s has no list metadata.tools", binary)
	}
	// The tool records the current time and the hashes of its own executable, which vary by machine.
	metadata["timestamp"] = b.time
	for _, tool := range tools {
		if tool, ok := tool.(map[string]any); ok {
			delete(tool, "hashes")
		}
	}
	data, err := json.MarshalIndent(sbom, "", "  ")
	if err != nil {
		return err
	}
	return os.WriteFile(filepath.Join(dist, b.name(p)+".cdx.json"), append(data, '\n'), 0o644)
}
