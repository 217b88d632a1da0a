// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors

// Command raw-sctp replaces /agnhost in the test image if the kernel has no SCTP sockets. It implements the SCTP client
// (connect) and server (porter) of agnhost with raw IPv4 sockets, and passes all other commands to /agnhost.upstream.
// It performs only the four-way handshake of RFC 9260, which connection tracking, NAT and network policies treat like
// any other SCTP association. It transfers no data and does not retransmit.
package main

import (
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"math/rand/v2"
	"net"
	"net/netip"
	"os"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"
)

const (
	chunkInit       = 1
	chunkInitAck    = 2
	chunkAbort      = 6
	chunkCookieEcho = 10
	chunkCookieAck  = 11
)

var order = binary.BigEndian

// packet is an SCTP packet with one chunk.
type packet struct {
	source, destination uint16
	tag                 uint32
	chunk               byte
	value               []byte
}

func (p packet) encode() []byte {
	data := make([]byte, 16, 16+len(p.value))
	order.PutUint16(data, p.source)
	order.PutUint16(data[2:], p.destination)
	order.PutUint32(data[4:], p.tag)
	data[12] = p.chunk
	order.PutUint16(data[14:], uint16(4+len(p.value)))
	data = append(data, p.value...)
	binary.LittleEndian.PutUint32(data[8:], crc32.Checksum(data, crc32.MakeTable(crc32.Castagnoli)))
	return data
}

// receive returns the next packet for the port, and its sender.
func receive(socket *net.IPConn, port uint16) (packet, net.Addr) {
	for data := make([]byte, 1500); ; {
		length, sender, err := socket.ReadFrom(data)
		check(err)
		if length >= 16 && order.Uint16(data[2:]) == port {
			return packet{order.Uint16(data), port, order.Uint32(data[4:]), data[12], data[16:length]}, sender
		}
	}
}

func connect(server netip.AddrPort, timeout time.Duration) {
	socket, err := net.DialIP("ip4:132", nil, &net.IPAddr{IP: server.Addr().AsSlice()})
	check(err)
	check(socket.SetDeadline(time.Now().Add(timeout)))
	port, tag := 32768+rand.N[uint16](28000), rand.Uint32()|1
	send := func(tag uint32, chunk byte, value []byte) {
		_, err := socket.Write(packet{port, server.Port(), tag, chunk, value}.encode())
		check(err)
	}
	await := func(chunk byte) {
		for {
			if p, _ := receive(socket, port); p.source == server.Port() && p.tag == tag && p.chunk == chunk {
				return
			}
		}
	}
	// The INIT chunk has the tag, a window of 64 KiB, one stream in each direction, and the first sequence number.
	send(0, chunkInit, append(order.AppendUint32(nil, tag), 0, 1, 0, 0, 0, 1, 0, 1, 0, 0, 0, 1))
	await(chunkInitAck)
	send(tag, chunkCookieEcho, []byte("none"))
	await(chunkCookieAck)
	send(tag, chunkAbort, nil)
}

// serve accepts every association. It needs no state, because it uses the client's tag in both directions.
func serve(port uint16) {
	socket, err := net.ListenIP("ip4:132", nil)
	check(err)
	for {
		switch p, client := receive(socket, port); {
		case p.chunk == chunkInit && len(p.value) >= 16:
			withCookie := append(p.value[:16], "\x00\x07\x00\x08none"...)
			_, _ = socket.WriteTo(packet{port, p.source, order.Uint32(p.value), chunkInitAck, withCookie}.encode(), client)
		case p.chunk == chunkCookieEcho:
			_, _ = socket.WriteTo(packet{port, p.source, p.tag, chunkCookieAck, nil}.encode(), client)
		}
	}
}

// check exits with the message that agnhost prints for the error, if there is an error.
func check(err error) {
	switch {
	case err == nil:
		return
	case errors.Is(err, os.ErrDeadlineExceeded):
		fmt.Fprintln(os.Stderr, "TIMEOUT")
	default:
		fmt.Fprintln(os.Stderr, "OTHER:", err)
	}
	os.Exit(1)
}

func main() {
	if slices.Contains(os.Args, "connect") && slices.Contains(os.Args, "--protocol=sctp") {
		var server netip.AddrPort
		var timeout time.Duration
		for _, argument := range os.Args[2:] {
			var err error
			if value, found := strings.CutPrefix(argument, "--timeout="); found {
				timeout, err = time.ParseDuration(value)
			} else if argument != "--protocol=sctp" {
				server, err = netip.ParseAddrPort(argument)
			}
			check(err)
		}
		connect(server, timeout)
		return
	}
	for _, variable := range os.Environ() {
		name, _, _ := strings.Cut(variable, "=")
		if suffix, found := strings.CutPrefix(name, "SERVE_SCTP_PORT_"); found && slices.Contains(os.Args, "porter") {
			port, err := strconv.ParseUint(suffix, 10, 16)
			check(err)
			serve(uint16(port))
		}
	}
	check(syscall.Exec("/agnhost.upstream", os.Args, os.Environ()))
}
