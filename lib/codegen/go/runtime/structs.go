package runtime

// encodable is a generated type that writes itself.
type encodable interface{ encode(w *writer) }

func writeEncodable[T encodable](w *writer, value T) { value.encode(w) }

// layout describes the fields of an object or a tuple.
type layout struct {
	text   string
	fields []field
	// isOpen says that there may be other properties, or further elements.
	isOpen  bool
	indexes map[string]int
}

type field struct {
	name string
	// expected is the type of a required field, and empty for an optional one.
	expected string
}

func newLayout(text string, isOpen bool, fields []field) *layout {
	indexes := make(map[string]int, len(fields))
	for index, f := range fields {
		indexes[f.name] = index
	}
	return &layout{text, fields, isOpen, indexes}
}

// object reads a map. It calls read with the index of each declared property, and with -1 for any other of an open layout.
func (r *reader) object(l *layout, read func(index int)) (skipped skippedEntries) {
	var few [32]bool
	seen := few[:]
	if len(l.fields) > len(few) {
		seen = make([]bool, len(l.fields))
	}
	index := -1
	for range r.begin(rowMap, l.text) {
		r.atKey(nil)
		start := r.position
		key := r.expect(rowString, "a string as key").body
		if index = l.find(key, index+1); index < 0 {
			r.otherProperty(l, r.text(key), read)
			if !l.isOpen {
				skipped = skippedEntries{append(skipped.bytes, r.bytes[start:r.position]...), skipped.count + 1}
			}
			continue
		}
		if seen[index] {
			r.refuseRepeatedKey(l.fields[index].name)
		}
		seen[index] = true
		r.atProperty(l.fields[index].name)
		read(index)
	}
	for index, f := range l.fields {
		if !seen[index] && f.expected != "" {
			r.atProperty(f.name)
			r.refuse("missing, expected %s", f.expected)
		}
	}
	r.leave()
	return skipped
}

// find returns the index of a property, or -1. Properties mostly come in their declared order.
func (l *layout) find(key []byte, guess int) int {
	if guess < len(l.fields) && l.fields[guess].name == string(key) {
		return guess
	}
	if index, ok := l.indexes[string(key)]; ok {
		return index
	}
	return -1
}

func (r *reader) otherProperty(l *layout, name string, read func(index int)) {
	r.refuseForbiddenKey(name)
	r.atProperty(name)
	if l.isOpen {
		r.countElements(1)
		read(-1)
	} else {
		r.skip()
	}
}

// readExtra reads the value of an undeclared property into the map.
func readExtra[T any](r *reader, extra *map[string]T, read func(*reader) T) {
	name := r.steps[len(r.steps)-1].name
	if _, isRepeated := (*extra)[name]; isRepeated {
		r.refuseRepeatedKey(name)
	}
	if *extra == nil {
		*extra = map[string]T{}
	}
	(*extra)[name] = read(r)
}

// tuple reads a list. It calls read with the index of each element.
func (r *reader) tuple(l *layout, read func(index int)) {
	count := r.begin(rowList, l.text)
	if count > len(l.fields) && !l.isOpen {
		r.refuse("expected at most %d elements, found %d", len(l.fields), count)
	}
	r.countElements(max(count-len(l.fields), 0))
	for index := range count {
		r.atIndex(index)
		read(index)
	}
	for index := count; index < len(l.fields); index++ {
		if expected := l.fields[index].expected; expected != "" {
			r.atIndex(index)
			r.refuse("missing, expected %s", expected)
		}
	}
	r.leave()
}

func writeProperty[T any](object *container, name string, value T, write func(*writer, T)) {
	object.count++
	object.atProperty(name)
	writeString(object.writer, name)
	write(object.writer, value)
}

// writeExtra writes the undeclared properties.
func writeExtra[T any](object *container, l *layout, extra map[string]T, write func(*writer, T)) {
	for name, value := range extra {
		if _, isDeclared := l.indexes[name]; isDeclared {
			object.refuseRepeatedKey(name)
		}
		writeEntry(object, name, value, writePropertyName, write)
	}
}

// elements is a tuple or the arguments, while they are written.
type elements struct {
	container
	// absent counts the absent elements since the last one that is there. They become nil only if another follows.
	absent int
}

func (w *writer) beginElements() elements { return elements{container: w.begin()} }

func (e *elements) leaveOut() { e.absent++ }

func writeElement[T any](e *elements, value T, write func(*writer, T)) {
	for ; e.absent > 0; e.absent-- {
		e.count++
		writeNil(e.writer, struct{}{})
	}
	e.atIndex(e.count)
	e.count++
	write(e.writer, value)
}

func writeOptionalElement[T any](e *elements, isThere bool, value T, write func(*writer, T)) {
	if isThere {
		writeElement(e, value, write)
	} else {
		e.leaveOut()
	}
}

func writeRestElements[T any](e *elements, values []T, write func(*writer, T)) {
	for _, value := range values {
		writeElement(e, value, write)
	}
}

// packArguments encodes the arguments of a call.
func packArguments(service string, write func(*elements)) ([]byte, *CellError) {
	return pack(write, "args", func(w *writer, write func(*elements)) {
		w.service, w.freeLevels = service, 1
		arguments := w.beginElements()
		write(&arguments)
		arguments.endList()
	})
}
