package web

import (
	"bytes"
	"cmp"
	"html/template"
	"io/fs"
	"net/http"
	"slices"
	"strings"

	"github.com/entente-sync/entente/agent/admin/names"
)

// LiveHeader is set on the requests with which a live page updates itself.
const LiveHeader = "X-Live"

// Templates is a set of parsed templates.
type Templates struct {
	site *Site
	// master is never executed, because each request clones it to bind its own functions.
	master *template.Template
}

// Parse parses the *.html files of a section, with the kit's functions and funcs, which may be nil.
// It panics if a template is invalid.
func (s *Site) Parse(files fs.FS, funcs template.FuncMap) *Templates {
	return s.parse(files, "*.html", funcs)
}

func (s *Site) parse(files fs.FS, pattern string, funcs template.FuncMap) *Templates {
	t := template.New("").Funcs(commonFuncs(s.config)).Funcs((&Page{}).funcs(nil)).Funcs(funcs)
	return &Templates{site: s, master: template.Must(t.ParseFS(files, pattern))}
}

// Page is a response that executes a template.
type Page struct {
	views          *Templates
	name, title    string
	data           any
	form           *Form
	status         int // the default is 200, also for a form with errors, because browsers log any other as an error
	live, fragment bool
}

// Page returns a response that shows the named template inside the layout.
func (t *Templates) Page(name, title string, data any) *Page {
	return &Page{views: t, name: name, title: title, data: data, form: &Form{}}
}

// Fragment returns a response that is only the named template, for htmx.
func (t *Templates) Fragment(name string, data any) *Page {
	p := t.Page(name, "", data)
	p.fragment = true
	return p
}

// Live makes the browser fetch the page again every few seconds, and merge the changes into the
// screen. Give the items of lists an id, so that the merge keeps them apart.
func (p *Page) Live() *Page {
	p.live = true
	return p
}

// WithForm makes the page's fields show the values and errors of a submitted form.
func (p *Page) WithForm(form *Form) *Page {
	p.form = form
	return p
}

// ServeHTTP writes the page, or a plain error if its template fails.
func (p *Page) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	content, err := p.render(w, r)
	if err != nil {
		p.views.site.config.Log.Error("cannot render a page of the console", "template", p.name, "error", err)
		http.Error(w, "The page cannot be shown because of a bug in Entente: "+err.Error(), http.StatusInternalServerError)
		return
	}
	w.Header().Set("Content-Type", "text/html; charset=utf-8")
	w.WriteHeader(cmp.Or(p.status, http.StatusOK))
	_, _ = w.Write(revealControlsInHTML(content)) // fails only if the browser has disconnected
}

type layoutData struct {
	Frame
	Title   string
	User    *User
	Nav     []navLink
	Flash   *Banner
	Live    bool
	Invalid bool
	Content template.HTML
}

type navLink struct {
	NavItem
	Current bool
}

func (p *Page) render(w http.ResponseWriter, r *http.Request) ([]byte, error) {
	t, err := p.views.master.Clone()
	if err != nil {
		return nil, err
	}
	var content bytes.Buffer
	if err := t.Funcs(p.funcs(r)).ExecuteTemplate(&content, p.name, p.data); err != nil {
		return nil, err
	}
	if p.fragment {
		return content.Bytes(), nil
	}
	site := p.views.site
	data := layoutData{Title: p.title, Live: p.live && r.Method == http.MethodGet, Invalid: !p.form.Valid(), Content: template.HTML(content.String())}
	if r.Header.Get(LiveHeader) == "" {
		data.Flash = takeFlash(w, r)
	}
	if user, ok := UserFrom(r.Context()); ok {
		data.User = &user
		if site.config.Frame != nil {
			data.Frame = site.config.Frame(r.Context())
		}
		if site.amendFrame != nil {
			site.amendFrame(r, &data.Frame)
		}
		for _, item := range site.config.Nav {
			if user.Admin || !item.AdminOnly {
				isCurrent := func(path string) bool { return r.URL.Path == path || strings.HasPrefix(r.URL.Path, path+"/") }
				data.Nav = append(data.Nav, navLink{item, isCurrent(item.Path) || slices.ContainsFunc(item.Also, isCurrent)})
			}
		}
		if site.config.Manual != nil {
			item := NavItem{Label: "Manual", Path: site.config.Manual(r.Pattern), Icon: "book", Secondary: true}
			data.Nav = append(data.Nav, navLink{item, strings.HasPrefix(r.URL.Path, item.Path)})
		}
	}
	var page bytes.Buffer
	err = site.layout.ExecuteTemplate(&page, "layout.html", data)
	return page.Bytes(), err
}

// funcs returns the template functions that depend on the page or the request.
func (p *Page) funcs(r *http.Request) template.FuncMap {
	withQuery := func(pairs ...any) string { return withParameters(r.URL.EscapedPath(), r.URL.Query(), pairs) }
	return template.FuncMap{
		"title":     func() string { return p.title },
		"admin":     func() bool { return isAdmin(r) },
		"query":     func(name string) string { return r.URL.Query().Get(name) },
		"withQuery": withQuery,
		"names":     func() *names.Names { return Names(r.Context()) },
		"errorText": func(err error) string { return errorText(r.Context(), err) },
		"form":      func() *Form { return p.form },
		"formError": func() (template.HTML, error) { return component("formError", p.form.summary()) },
		"field":     func(first any, rest ...any) (template.HTML, error) { return p.form.render(first, rest) },
		"pager": func(token string) (template.HTML, error) {
			var links struct{ First, Next string }
			if r.URL.Query().Get("page") != "" {
				links.First = withQuery("page", "")
			}
			if token != "" {
				links.Next = withQuery("page", token)
			}
			return component("pager", links)
		},
	}
}
