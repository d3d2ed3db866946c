// This test client reads, writes and watches a znode over TLS. Its arguments are HOST:PORT, the
// file with the CA certificate, and the file with its own certificate and key. It exits with code 1
// if it cannot connect.
package main

import (
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"log"
	"net"
	"os"
	"time"

	"github.com/go-zookeeper/zk"
)

const patience = time.Minute

func main() {
	address, authority, own := os.Args[1], os.Args[2], os.Args[3]
	trusted, err := os.ReadFile(authority)
	must(err)
	authorities := x509.NewCertPool()
	authorities.AppendCertsFromPEM(trusted)
	certificate, err := tls.LoadX509KeyPair(own, own)
	must(err)
	config := &tls.Config{RootCAs: authorities, Certificates: []tls.Certificate{certificate}}

	dial := func(network, address string, timeout time.Duration) (net.Conn, error) {
		connection, err := tls.DialWithDialer(&net.Dialer{Timeout: patience}, network, address, config)
		if err != nil {
			log.Fatalf("no connection: %v", err)
		}
		return connection, nil
	}
	client, events, err := zk.Connect([]string{address}, 20*time.Second, zk.WithDialer(dial))
	must(err)
	for event := range events {
		if event.State == zk.StateHasSession {
			break
		}
		// With TLS 1.3, a client learns only now that the server has refused its certificate.
		if event.State == zk.StateDisconnected {
			log.Fatal("no connection: the server ended it")
		}
	}

	_, err = client.Create("/go", []byte("first"), 0, zk.WorldACL(zk.PermAll))
	must(err)
	data, _, changed, err := client.GetW("/go")
	must(err)
	fmt.Println("read", string(data))
	_, err = client.Set("/go", []byte("second"), -1)
	must(err)
	select {
	case <-changed:
	case <-time.After(patience):
		log.Fatal("the watch did not fire")
	}
	data, _, err = client.Get("/go")
	must(err)
	fmt.Println("watched", string(data))
	client.Close()
}

func must(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
