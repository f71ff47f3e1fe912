package web

import (
	"fmt"
	"html/template"
	"net/url"
	"slices"
	"strings"
	"sync"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"
	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/entente-sync/entente/cmd/entente/display"
)

// Tone selects the color and icon of a status. It is also a CSS class.
type Tone string

// The tones.
const (
	ToneOK    Tone = "ok"
	ToneWarn  Tone = "warn"
	ToneBad   Tone = "bad"
	ToneInfo  Tone = "info"
	ToneWait  Tone = "wait"  // waiting, with nothing to do
	TonePause Tone = "pause" // stopped by a person
)

func (t Tone) isKnown() bool {
	return slices.Contains([]Tone{ToneOK, ToneWarn, ToneBad, ToneInfo, ToneWait, TonePause}, t)
}

var components = sync.OnceValue(func() *template.Template {
	return template.Must(template.ParseFS(templateFiles, "components.html"))
})

// component executes a template of components.html.
func component(name string, data any) (template.HTML, error) {
	var out strings.Builder
	err := components().ExecuteTemplate(&out, name, data)
	return template.HTML(out.String()), err
}

// commonFuncs returns the template functions that do not depend on the request.
func commonFuncs(config Config) template.FuncMap {
	now := config.Now
	withTone := func(name string) func(any, string) (template.HTML, error) {
		return func(tone any, text string) (template.HTML, error) {
			t := Tone(fmt.Sprint(tone))
			if !t.isKnown() {
				return "", fmt.Errorf("unknown tone %q", t)
			}
			return component(name, Banner{Tone: t, Text: text})
		}
	}
	return template.FuncMap{
		"url": URL, "segment": url.PathEscape, "number": Number, "count": Count, "bytes": Bytes, "sentence": Sentence,
		"badge": withTone("badge"), "notice": withTone("notice"), "options": Options, "dict": dict, "steps": steps,
		"externalLink": externalLink,
		"tile": func(connector, name string, size ...string) (template.HTML, error) {
			return tile(config.Logo(connector), name, size...)
		},
		"icon": func(name any) (template.HTML, error) { return component("icon", name) },
		"join": display.Join[string],
		"at":   func(t any) (template.HTML, error) { return timeElement(t, time.Time{}) },
		"ago":  func(t any) (template.HTML, error) { return timeElement(t, now()) },
		"duration": func(d any) (string, error) {
			switch d := d.(type) {
			case time.Duration:
				return Duration(d), nil
			case *durationpb.Duration:
				return Duration(d.AsDuration()), nil
			}
			return "", fmt.Errorf("%T is not a duration", d)
		},
	}
}

func dict(pairs ...any) map[string]any {
	m := map[string]any{}
	for i := 0; i+1 < len(pairs); i += 2 {
		m[fmt.Sprint(pairs[i])] = pairs[i+1]
	}
	return m
}

// timeElement shows a time relative to now, or as a date if now is zero. An unset time is "never".
func timeElement(value any, now time.Time) (template.HTML, error) {
	var t time.Time
	switch value := value.(type) {
	case time.Time:
		t = value
	case *timestamppb.Timestamp:
		if value != nil {
			t = value.AsTime()
		}
	default:
		return "", fmt.Errorf("%T is not a time", value)
	}
	if t.IsZero() {
		return "never", nil
	}
	data := struct {
		Machine, Absolute, Relative string
		IsDate                      bool
	}{Machine: t.UTC().Format(time.RFC3339), Absolute: t.UTC().Format("Jan 2, 2006, 15:04:05 MST")}
	if !now.IsZero() {
		data.Relative, data.IsDate = Ago(t, now), now.Sub(t) >= dateAge
	}
	return component("time", data)
}

func externalLink(address, text string) (template.HTML, error) {
	u, err := url.Parse(address)
	if err != nil || u.Host == "" || u.User != nil || u.Scheme != "http" && u.Scheme != "https" {
		return template.HTML(template.HTMLEscapeString(text)), nil
	}
	return component("externalLink", struct{ URL, Host, Text string }{u.String(), u.Host, text})
}

func steps(current int, invited ...string) (template.HTML, error) {
	type step struct {
		Number        int
		Label         string
		Done, Current bool
	}
	var all []step
	labels := []string{"Choose", "Connect", "Preview and start"}
	if len(invited) > 0 {
		labels[0] = "Invitation"
	}
	for i, label := range labels {
		all = append(all, step{Number: i + 1, Label: label, Done: i+1 < current, Current: i+1 == current})
	}
	return component("steps", all)
}
