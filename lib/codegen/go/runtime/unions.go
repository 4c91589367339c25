package runtime

import (
	"reflect"
	"slices"
)

// failedTriesMax, and one for each byte of the message, bounds the variants that are tried in vain: tries nest.
const failedTriesMax = 1 << 16

// variants is indexes of the variants of a union.
type variants []int

// union finds the variant that a value belongs to, with tables that the generator has made.
type union struct {
	text  string
	byRow [rowCount]variants
	tests [rowCount][]placeTest
}

// placeTest looks at one property (a string) or element (an int) of a value.
type placeTest struct {
	place    any
	expected string
	outcomes map[any]outcome
}

// outcome is what follows if a place holds found, which is a literal or a row.
type outcome struct {
	found any
	// possible can have that there; keeping declare it, and the others would lose it. Both ascend.
	possible, keeping variants
}

func newUnion(text string) *union { return &union{text: text} }

// on names the variants that may begin so, in the order in which they are tried.
func (u *union) on(beginning row, candidates ...int) *union {
	u.byRow[beginning] = candidates
	return u
}

func (u *union) test(of row, place any, expected string, outcomes []outcome) *union {
	byFound := make(map[any]outcome, len(outcomes))
	for _, o := range outcomes {
		byFound[o.found] = o
	}
	u.tests[of] = append(u.tests[of], placeTest{place, expected, byFound})
	return u
}

// read calls readVariant with each variant that the next value may be, until one takes it.
func (u *union) read(r *reader, readVariant func(variant int)) {
	candidates := u.choose(r)
	if len(candidates) == 1 {
		readVariant(candidates[0])
		return
	}
	position, depth, elements := r.position, len(r.steps), r.elements
	hasParts := r.peek().row >= rowList
	var first *refusal
	for _, variant := range candidates {
		refused := attempt(func() { readVariant(variant) })
		if refused == nil {
			return
		}
		if first == nil {
			first = refused
		}
		r.position, r.steps, r.elements = position, r.steps[:depth], elements
		if hasParts {
			r.failedTries++
		}
		if r.failedTries > failedTriesMax+len(r.bytes) {
			r.refuse("expected %s, found a value that takes too many tries to tell apart", u.text)
		}
	}
	panic(first)
}

// choose returns at least one variant, and leaves the reader where it is.
func (u *union) choose(r *reader) variants {
	start := r.position
	head := r.next()
	possible := u.byRow[head.row]
	if len(possible) == 0 {
		r.mismatch(u.text, head)
	}
	keeping := possible
	parts := partFinder{reader: r, head: head}
	for _, test := range u.tests[head.row] {
		if len(possible) == 1 {
			break
		}
		found := parts.find(test.place)
		outcome := test.outcomeOf(found)
		possible, keeping = outcome.possible.among(possible), outcome.keeping.among(keeping)
		if len(possible) == 0 {
			test.refuse(r, found)
		}
	}
	r.position = start
	if len(possible) > 1 && len(u.tests[head.row]) > 0 {
		if both := keeping.among(possible); len(both) > 0 {
			return both
		}
	}
	return possible
}

func (v variants) among(others variants) (both variants) {
	for _, variant := range v {
		if _, ok := slices.BinarySearch(others, variant); ok {
			both = append(both, variant)
		}
	}
	return both
}

func (test placeTest) outcomeOf(found token) outcome {
	if found.row == rowString || found.row == rowNumber {
		literal, _ := found.literal()
		if o, ok := test.outcomes[literal]; ok {
			return o
		}
	}
	if o, ok := test.outcomes[found.row]; ok || found.row != rowBigint {
		return o
	}
	// A number may be written in 64 bits, too.
	found.row = rowNumber
	return test.outcomeOf(found)
}

func (test placeTest) refuse(r *reader, found token) {
	r.enter()
	if index, ok := test.place.(int); ok {
		r.atIndex(index)
	} else {
		r.atKey(test.place)
	}
	if found.row == rowAbsent {
		r.refuse("missing, expected %s", test.expected)
	}
	r.mismatch(test.expected, found)
}

// partFinder goes through a list or a map once, and no further than it must.
type partFinder struct {
	*reader
	head   token
	passed int
	// properties has those that were passed. isAtValue says that the reader stands before the last one's value.
	properties map[string]token
	isAtValue  bool
}

// find returns the beginning of a part. Elements are asked for in ascending order.
func (f *partFinder) find(place any) token {
	if index, ok := place.(int); ok {
		return f.element(index)
	}
	return f.property(place.(string))
}

func (f *partFinder) element(index int) token {
	if index >= int(f.head.bits) {
		return token{}
	}
	for ; f.passed < index; f.passed++ {
		f.skip()
	}
	return f.peek()
}

func (f *partFinder) property(name string) token {
	if found, ok := f.properties[name]; ok {
		return found
	}
	for f.passed < int(f.head.bits) {
		if f.isAtValue {
			f.skip()
		}
		key := f.peek()
		f.skip()
		f.passed++
		f.isAtValue = true
		if key.row != rowString {
			continue
		}
		if string(key.body) == name {
			return f.peek()
		}
		if f.properties == nil {
			f.properties = map[string]token{}
		}
		f.properties[string(key.body)] = f.peek()
	}
	return token{}
}

// writeVariant writes a value of a union. A pointer to a variant is as good as the variant.
func writeVariant[T encodable](w *writer, value T) {
	if held := reflect.ValueOf(value); !held.IsValid() || held.Kind() == reflect.Pointer && held.IsNil() {
		w.refuse("expected %s, found nil", reflect.TypeFor[T]().Name())
	}
	value.encode(w)
}
