/*
 * The least that any program must do to answer the load generator. This is `floor.mjs` in C, with
 * the same arguments. It has one thread, which also waits for the disk.
 */
#include <arpa/inet.h>
#include <fcntl.h>
#include <netinet/tcp.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <unistd.h>

enum { GET_DATA = 4, CLOSE_SESSION = -11, CALL_ID_OFFSET = 10, SOCKETS_MAX = 1024, LOG_MEBIBYTES = 64 };

static int events, log_file, leader = -1, followers[2], follower_count;
static int has_session[SOCKETS_MAX], waiting_client = -1, waiting_xid;
static long log_end, logged[3], committed;

static long checked(long result, const char *call) {
  if (result >= 0) return result;
  perror(call);
  exit(1);
}

static void append(void) {
  static const char record[200] = {1};
  log_end += checked(pwrite(log_file, record, sizeof record, log_end), "pwrite");
}

/* Sends a reply of `bytes` bytes that has only its length and one more number. */
static void reply(int client, int bytes, int number, int number_at) {
  int frame[48] = {htonl(bytes - 4)};
  frame[number_at / 4] = htonl(number);
  checked(write(client, frame, bytes), "write");
}

static void send_packet(int peer, char packet) { checked(write(peer, &packet, 1), "write"); }

static void on_request(int client, const int *request) {
  int xid = ntohl(request[1]), type = ntohl(request[2]);
  if (!has_session[client]) {
    has_session[client] = 1;
    reply(client, 41, 30000, 8);
  } else if (type == CLOSE_SESSION) {
    close(client);
  } else if (type == GET_DATA) {
    reply(client, 192, xid, 4);
  } else if (leader < 0) {
    append();
    reply(client, 88, xid, 4);
  } else {
    waiting_client = client;
    waiting_xid = xid;
    send_packet(leader, 'R');
  }
}

static int read_varint(const unsigned char *at) {
  return *at < 0x80 ? *at : *at - 0x80 + 0x80 * read_varint(at + 1);
}

/* Answers each call of Hadoop RPC with an empty message. `floor.mjs` explains the bytes. */
static void on_calls(int writer, const unsigned char *input, long bytes) {
  for (long at = input[0] == 'h' ? 7 : 0; at < bytes; at += 4 + (input[at + 2] << 8) + input[at + 3]) {
    int zigzag = read_varint(input + at + CALL_ID_OFFSET), id = zigzag / 2;
    if (zigzag % 2 == 1) continue;
    unsigned char answer[] = {
        0, 0, 0, 9, 7, 0x08, id | 0x80, id >> 7 | 0x80, id >> 14 | 0x80, id >> 21, 0x10, 0, 0};
    append();
    checked(write(writer, answer, sizeof answer), "write");
  }
}

static void on_logged(int server) {
  logged[server]++;
  if ((logged[0] > committed) + (logged[1] > committed) + (logged[2] > committed) < 2) return;
  committed++;
  for (int at = 0; at < follower_count; at++) send_packet(followers[at], 'C');
}

/* Handles a REQUEST, PROPOSAL, ACK or COMMIT, which is its first letter here. */
static void on_packet(int peer, char packet) {
  if (packet == 'R') {
    for (int at = 0; at < follower_count; at++) send_packet(followers[at], 'P');
    append();
    on_logged(0);
  } else if (packet == 'P') {
    append();
    send_packet(leader, 'A');
  } else if (packet == 'A') {
    on_logged(peer == followers[0] ? 1 : 2);
  } else if (waiting_client >= 0) {
    reply(waiting_client, 88, waiting_xid, 4);
  }
}

static int watch(int fd) {
  int on = 1;
  struct epoll_event event = {.events = EPOLLIN, .data.fd = fd};
  checked(setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on), "setsockopt");
  checked(epoll_ctl(events, EPOLL_CTL_ADD, fd, &event), "epoll_ctl");
  has_session[fd] = 0;
  return fd;
}

/* Opens a socket and passes it to `bind` or `connect`, with a port of the loopback address. */
static int open_socket(const char *port, int (*use)(int, const struct sockaddr *, socklen_t)) {
  struct sockaddr_in address = {AF_INET, htons(atoi(port)), {htonl(INADDR_LOOPBACK)}};
  int fd = checked(socket(AF_INET, SOCK_STREAM, 0), "socket");
  checked(use(fd, (struct sockaddr *)&address, sizeof address), port);
  return fd;
}

int main(int count, char **arguments) {
  int is_leader = strcmp(arguments[1], "leader") == 0;
  int is_journal = strcmp(arguments[1], "journal") == 0;
  log_file = checked(open(arguments[2], O_RDWR | O_CREAT | O_DSYNC, 0600), "open");
  checked(ftruncate(log_file, LOG_MEBIBYTES << 20), "ftruncate");
  static const char padding[1 << 20];
  for (int at = 0; is_journal && at < LOG_MEBIBYTES; at++) {
    checked(write(log_file, padding, sizeof padding), "write");
  }
  events = checked(epoll_create1(0), "epoll_create1");
  if (count > 4) leader = watch(open_socket(arguments[4], connect));
  int listener = open_socket(arguments[3], bind);
  checked(listen(listener, SOCKETS_MAX), "listen");
  watch(listener);
  puts("listening");
  fflush(stdout);
  for (;;) {
    struct epoll_event ready[64];
    int ready_count = checked(epoll_wait(events, ready, 64, -1), "epoll_wait");
    for (int at = 0; at < ready_count; at++) {
      int fd = ready[at].data.fd, input[256];
      if (fd == listener) {
        int accepted = watch(checked(accept(listener, NULL, NULL), "accept"));
        if (is_leader) followers[follower_count++] = accepted;
        continue;
      }
      long bytes = read(fd, input, sizeof input);
      if (bytes <= 0) close(fd);
      else if (is_journal) on_calls(fd, (unsigned char *)input, bytes);
      else if (!is_leader && fd != leader) on_request(fd, input);
      else for (long next = 0; next < bytes; next++) on_packet(fd, ((char *)input)[next]);
    }
  }
}
