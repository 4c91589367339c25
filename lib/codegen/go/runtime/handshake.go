package runtime

import "context"

const (
	protocolVersion = 1
	// connectionCallsMax bounds what a server's hello may allow.
	connectionCallsMax = 1 << 16
)

var (
	helloMethod     = &method{name: "hello", index: 0xFFFF}
	negotiateMethod = &method{name: "negotiate", index: 0xFFFD}
)

// ask makes one attempt of a call whose arguments and result have no generated type.
func (c *connection) ask(ctx context.Context, m *method, index uint16, arguments []byte) (any, *CellError) {
	opened, err := c.open(ctx, m, index, arguments)
	if err != nil {
		return nil, err
	}
	answer, err := opened.next(ctx)
	if err != nil {
		return nil, err
	}
	return unpackAnswer(opened, answer, "result", readAny)
}

// greet learns the server's species and limits.
func (c *connection) greet(ctx context.Context) *CellError {
	answer, err := c.ask(ctx, helloMethod, helloMethod.index, []byte{0x90})
	if err != nil {
		return err
	}
	hello, _ := answer.(map[string]any)
	if hello["protocol"] != float64(protocolVersion) {
		return newError(ErrFailedPrecondition, "connecting to %s: expected protocol %d, found %v. Generate this client again",
			c.service, protocolVersion, hello["protocol"])
	}
	c.mutex.Lock()
	defer c.mutex.Unlock()
	c.species, _ = hello["species"].(string)
	c.positions, _ = hello["positions"].(string)
	if limit, _ := hello["messageBytesMax"].(float64); limit >= 1 {
		c.messageBytesMax = int(min(limit, 1<<31-1))
	}
	if limit, _ := hello["connectionCallsMax"].(float64); limit >= 1 {
		c.slots = make(chan struct{}, int(min(limit, connectionCallsMax)))
	}
	return nil
}

// negotiate asks a server of another species whether the method fits, once a connection, and returns its index there.
func (c *connection) negotiate(ctx context.Context, m *method, types string) (uint16, *CellError) {
	if index, ok := c.negotiated.Load(m); ok {
		return index.(uint16), nil
	}
	answer, err := c.ask(ctx, negotiateMethod, negotiateMethod.index, []byte(m.signature+types))
	if err != nil {
		return 0, err.unstarted()
	}
	fields, _ := answer.(map[string]any)
	index, ok := fields["method"].(float64)
	if !ok || !isInteger(index, 0, 0xFFEF) {
		return 0, newError(ErrInternal, "%s: the server's negotiation names no method", m.calling(c.service)).unstarted()
	}
	c.negotiated.Store(m, uint16(index))
	return uint16(index), nil
}
