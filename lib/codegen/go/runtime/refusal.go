package runtime

import (
	"fmt"
	"regexp"
	"strconv"
	"strings"
)

// nestingMax is how many lists and maps may stand inside each other.
const nestingMax = 128

// refusal says what is wrong at one place of a value. Readers and writers panic
// with it, so that generated code needs no check per field; attempt recovers it.
type refusal struct {
	place, problem string
}

// attempt runs a reader or a writer and returns what it refuses, or nil.
func attempt(run func()) (refused *refusal) {
	defer func() {
		if recovered := recover(); recovered != nil {
			var ok bool
			if refused, ok = recovered.(*refusal); !ok {
				panic(recovered)
			}
		}
	}()
	run()
	return nil
}

func (r *refusal) toError() *CellError {
	if r == nil {
		return nil
	}
	return newError(ErrInvalidArgument, "%s: %s", r.place, r.problem)
}

// step leads from a list or a map to one of its parts.
type step struct {
	// index is that of an element; -1 for a property; -2 for the entry of key.
	index int
	name  string
	key   any
}

// trail is the place that a reader or a writer is at.
type trail struct {
	root  string
	steps []step
	// freeLevels do not count towards nestingMax: the list of the arguments.
	freeLevels int
}

// enter begins a list or a map; leave ends it.
func (t *trail) enter() {
	if len(t.steps) >= nestingMax+t.freeLevels {
		panic(&refusal{t.root, fmt.Sprintf("expected at most %d levels, found more", nestingMax)})
	}
	if t.steps == nil {
		t.steps = make([]step, 0, 4)
	}
	t.steps = append(t.steps, step{index: -2})
}

func (t *trail) leave()                 { t.steps = t.steps[:len(t.steps)-1] }
func (t *trail) atIndex(index int)      { t.steps[len(t.steps)-1].index = index }
func (t *trail) atProperty(name string) { t.steps[len(t.steps)-1] = step{index: -1, name: name} }

// atKey moves to the entry of a map; nil moves to the map itself.
func (t *trail) atKey(key any) { t.steps[len(t.steps)-1] = step{index: -2, key: key} }

var plainNamePattern = regexp.MustCompile(`^[A-Za-z_$][A-Za-z0-9_$]{0,39}$`)

func (t *trail) refuse(format string, arguments ...any) {
	var place strings.Builder
	place.WriteString(t.root)
	for _, s := range t.steps {
		if name, ok := s.key.(string); ok {
			s = step{index: -1, name: name}
		}
		switch {
		case s.index >= 0:
			fmt.Fprintf(&place, "[%d]", s.index)
		case s.index == -1 && plainNamePattern.MatchString(s.name):
			place.WriteString("." + s.name)
		case s.index == -1:
			place.WriteString("[" + shown(s.name) + "]")
		case s.key != nil:
			fmt.Fprintf(&place, ".get(%.40s)", fmt.Sprint(s.key))
		}
	}
	panic(&refusal{place.String(), fmt.Sprintf(format, arguments...)})
}

// refuseForbiddenKey refuses the one key that no JavaScript object may have.
func (t *trail) refuseForbiddenKey(key any) {
	if key == "__proto__" {
		t.atKey(nil)
		t.refuse(`expected no key "__proto__", which would set a prototype`)
	}
}

func (t *trail) refuseRepeatedKey(key any) {
	t.atKey(nil)
	t.refuse("expected each key once, found %s again", shown(fmt.Sprint(key)))
}

// shown quotes and shortens a text for a message.
func shown(text string) string {
	if len(text) > 40 {
		return strconv.Quote(strings.ToValidUTF8(text[:40], "") + "...")
	}
	return strconv.Quote(text)
}
