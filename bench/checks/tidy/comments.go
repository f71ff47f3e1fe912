package tidy

import (
	"go/ast"
	"go/token"
	"slices"
)

// CheckDeclarations reports init functions, exported names without a comment,
// and packages without one.
func CheckDeclarations(t *Tree) []Finding {
	var out []Finding
	documented := map[string]bool{}
	first := map[string]*File{}
	for _, f := range t.Files {
		if f.Test || f.Generated {
			continue
		}
		documented[f.Dir] = documented[f.Dir] || f.AST.Doc != nil
		if first[f.Dir] == nil {
			first[f.Dir] = f
		}
		for _, d := range f.AST.Decls {
			out = append(out, declaration(f, d)...)
		}
	}
	for dir, f := range first {
		if !documented[dir] {
			out = append(out, Finding{Where: f.Path, Rule: "comment", What: "package " + f.AST.Name.Name + " has no comment"})
		}
	}
	return out
}

func declaration(f *File, d ast.Decl) []Finding {
	var out []Finding
	bare := func(n ast.Node, name string) {
		out = append(out, Finding{Where: f.at(n), Rule: "comment", What: name + " is exported and has no comment"})
	}
	switch d := d.(type) {
	case *ast.FuncDecl:
		if d.Recv == nil && d.Name.Name == "init" {
			out = append(out, Finding{Where: f.at(d), Rule: "init", What: "no init functions"})
		}
		if !commented(f, d) && d.Name.IsExported() && exportedReceiver(d) && !selfEvident(d) {
			bare(d, d.Name.Name)
		}
	case *ast.GenDecl:
		for _, spec := range d.Specs {
			switch s := spec.(type) {
			case *ast.TypeSpec:
				if s.Name.IsExported() && d.Doc == nil && s.Doc == nil {
					bare(s, s.Name.Name)
				}
			case *ast.ValueSpec:
				if i := slices.IndexFunc(s.Names, (*ast.Ident).IsExported); i >= 0 && d.Doc == nil && s.Doc == nil && s.Comment == nil && d.Tok != token.IMPORT {
					bare(s, s.Names[i].Name)
				}
			}
		}
	}
	return out
}

// commented functions have a comment above, or behind if they take one line.
func commented(f *File, d *ast.FuncDecl) bool {
	return d.Doc != nil || slices.ContainsFunc(f.AST.Comments, func(c *ast.CommentGroup) bool {
		return c.Pos() > d.End() && f.at(c) == f.at(d)
	})
}

// selfEvident methods say with their names what they are.
func selfEvident(d *ast.FuncDecl) bool {
	return d.Recv != nil && slices.Contains([]string{"String", "GoString", "Error", "Unwrap", "Is"}, d.Name.Name)
}

func exportedReceiver(d *ast.FuncDecl) bool {
	if d.Recv == nil {
		return true
	}
	typ := d.Recv.List[0].Type
	for {
		switch x := typ.(type) {
		case *ast.StarExpr:
			typ = x.X
		case *ast.IndexExpr:
			typ = x.X
		case *ast.IndexListExpr:
			typ = x.X
		case *ast.Ident:
			return x.IsExported()
		default:
			return true
		}
	}
}
