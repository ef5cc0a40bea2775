/* The program of the pods of generated.py. A pod is ready unless /drawn/POD.unready exists.
 *
 *   stand-in serve POD HOST:PORT...   answers each request with "POD:PORT PEER"
 *   stand-in main POD HOST:PORT...    also answers probes by HTTP and gRPC at 7000, and opens 7001 while it is ready
 *   stand-in ready POD                is the exec probe
 *   stand-in call                     reads lines "ID ADDRESS PORT PATH TIMES", and prints "ID ANSWER" or "ID fails" for each time
 *
 * After SIGTERM it goes on serving while /drawn/POD.stays exists. */
#include <arpa/inet.h>
#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

enum { HEALTH_PORT = 7000, OPEN_WHILE_READY = 7001, MOST_LISTENERS = 8, CALLS_AT_ONCE = 12, CALL_SECONDS = 3 };

static const char *pod;
static volatile sig_atomic_t is_terminating;

static int has_mark(const char *mark) {
  char path[128];
  snprintf(path, sizeof path, "/drawn/%s.%s", pod, mark);
  return access(path, F_OK) == 0;
}

static int is_ready(void) { return !has_mark("unready"); }

static void terminate(int number) { is_terminating = 1; }

static struct sockaddr_in address_of(const char *host, int port) {
  return (struct sockaddr_in){.sin_family = AF_INET, .sin_port = htons(port), .sin_addr.s_addr = inet_addr(host)};
}

static struct pollfd listen_at(const char *host, int port) {
  struct sockaddr_in address = address_of(host, port);
  int listener = socket(AF_INET, SOCK_STREAM, 0);
  setsockopt(listener, SOL_SOCKET, SO_REUSEADDR, &(int){1}, sizeof(int));
  if (bind(listener, (struct sockaddr *)&address, sizeof address) || listen(listener, 128)) {
    perror(host);
    exit(1);
  }
  return (struct pollfd){.fd = listener, .events = POLLIN};
}

/* Writes a frame of HTTP/2. Those of the types DATA (0) and HEADERS (1) belong to the first stream. */
static void send_frame(int connection, char type, char flags, const char *payload, char length) {
  char frame[128] = {0, 0, length, type, flags, 0, 0, 0, type < 2};
  memcpy(frame + 9, payload, length);
  send(connection, frame, 9 + length, 0);
}

/* Answers one check of gRPC's health protocol, as soon as the client has ended its stream. */
static void answer_grpc(int connection) {
  static const char head[] = "\x88\x5f\020application/grpc", trailers[] = "\0\013grpc-status\0010";
  unsigned char frame[9];
  char payload[4096];
  recv(connection, payload, 24, MSG_WAITALL);
  send_frame(connection, 4, 0, "", 0);
  while (recv(connection, frame, 9, MSG_WAITALL) == 9) {
    size_t length = frame[1] << 8 | frame[2];
    if (length > sizeof payload || (length > 0 && recv(connection, payload, length, MSG_WAITALL) <= 0))
      return;
    if (frame[3] == 4 && frame[4] == 0)
      send_frame(connection, 4, 1, "", 0);
    if (frame[3] < 2 && frame[4] & 1) {
      send_frame(connection, 1, 4, head, sizeof head - 1);
      send_frame(connection, 0, 0, is_ready() ? "\0\0\0\0\2\010\1" : "\0\0\0\0\2\010\2", 7);
      send_frame(connection, 1, 5, trailers, sizeof trailers - 1);
    }
  }
}

static void answer(int connection) {
  struct sockaddr_in own, peer;
  char request[4096] = "", body[128];
  const char *status = "200 OK";
  getsockname(connection, (struct sockaddr *)&own, &(socklen_t){sizeof own});
  getpeername(connection, (struct sockaddr *)&peer, &(socklen_t){sizeof peer});
  recv(connection, request, 4, MSG_PEEK | MSG_WAITALL);
  if (strcmp(request, "PRI ") == 0)
    answer_grpc(connection);
  if (strcmp(request, "GET ") != 0 || recv(connection, request, sizeof request - 1, 0) <= 0)
    return;
  if (strncmp(request, "GET /moved ", 11) == 0)
    status = "302 Found\r\nLocation: /ready";
  if (strncmp(request, "GET /ready ", 11) == 0 && !is_ready())
    status = "500 Not Ready";
  int length = snprintf(body, sizeof body, "%s:%d %s", pod, ntohs(own.sin_port), inet_ntoa(peer.sin_addr));
  dprintf(connection, "HTTP/1.1 %s\r\nContent-Length: %d\r\nConnection: close\r\n\r\n%s", status, length, body);
}

static void serve(int has_probes, char **places) {
  struct pollfd listeners[MOST_LISTENERS] = {{.fd = -1}};
  int count = 1;
  signal(SIGCHLD, SIG_IGN);
  signal(SIGTERM, terminate);
  if (has_probes)
    listeners[count++] = listen_at("0.0.0.0", HEALTH_PORT);
  for (; *places && count < MOST_LISTENERS; places++) {
    const char *host = strtok(*places, ":");
    listeners[count++] = listen_at(host, atoi(strtok(NULL, ":")));
  }
  while (!is_terminating || has_mark("stays")) {
    int should_listen = has_probes && is_ready();
    if (should_listen && listeners[0].fd < 0)
      listeners[0] = listen_at("0.0.0.0", OPEN_WHILE_READY);
    if (!should_listen && listeners[0].fd >= 0) {
      close(listeners[0].fd);
      listeners[0].fd = -1;
    }
    poll(listeners, count, 500);
    for (int at = 0; at < count; at++) {
      int connection = listeners[at].revents ? accept(listeners[at].fd, NULL, NULL) : -1;
      if (connection >= 0 && fork() == 0) {
        alarm(10);
        answer(connection);
        _exit(0);
      }
      close(connection);
    }
  }
}

/* Returns 0 after a time-out: each further call would take as long. */
static int call_once(int id, struct sockaddr_in address, const char *path) {
  struct timeval limit = {.tv_sec = CALL_SECONDS};
  char response[4096] = "";
  int connection = socket(AF_INET, SOCK_STREAM, 0);
  setsockopt(connection, SOL_SOCKET, SO_SNDTIMEO, &limit, sizeof limit);
  setsockopt(connection, SOL_SOCKET, SO_RCVTIMEO, &limit, sizeof limit);
  errno = 0;
  if (connect(connection, (struct sockaddr *)&address, sizeof address) == 0) {
    dprintf(connection, "GET %s HTTP/1.1\r\nHost: drawn\r\nConnection: close\r\n\r\n", path);
    recv(connection, response, sizeof response - 1, MSG_WAITALL);
  }
  int is_late = errno == EINPROGRESS || errno == EAGAIN || errno == EHOSTUNREACH;
  const char *body = strncmp(response, "HTTP/1.1 200 ", 13) == 0 ? strstr(response, "\r\n\r\n") : NULL;
  close(connection);
  dprintf(STDOUT_FILENO, "%d %s\n", id, body ? body + 4 : "fails");
  return !is_late;
}

static void call(void) {
  char host[64], path[64];
  int id, port, times, running = 0;
  while (scanf("%d %63s %d %63s %d", &id, host, &port, path, &times) == 5) {
    if (running++ >= CALLS_AT_ONCE)
      wait(NULL);
    if (fork() == 0) {
      while (times-- > 0 && call_once(id, address_of(host, port), path)) {}
      _exit(0);
    }
  }
  while (wait(NULL) > 0) {}
}

int main(int count, char **words) {
  signal(SIGPIPE, SIG_IGN);
  if (count == 2 && strcmp(words[1], "call") == 0) {
    call();
    return 0;
  }
  if (count < 3)
    return 2;
  pod = words[2];
  if (strcmp(words[1], "ready") == 0)
    return !is_ready();
  serve(strcmp(words[1], "main") == 0, words + 3);
}
