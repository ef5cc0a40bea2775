// The least that an HTTP request can cost on a machine: one epoll loop that answers each read with the bytes of a file.
// It parses nothing, so a request must arrive in one piece, and the answer must fit into the socket's buffer.
//   bare_loop ADDRESS PORT ANSWER_FILE
#define _GNU_SOURCE
#include <arpa/inet.h>
#include <errno.h>
#include <netinet/tcp.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/epoll.h>
#include <unistd.h>

enum { MAX_BYTES = 4096, MAX_EVENTS = 256 };

static int must(int result, const char *what) {
    if (result < 0) {
        perror(what);
        exit(1);
    }
    return result;
}

static int listen_on(const char *host, int port) {
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_port = htons(port), .sin_addr.s_addr = inet_addr(host)};
    int on = 1;
    int listener = must(socket(AF_INET, SOCK_STREAM, 0), "socket");
    must(setsockopt(listener, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on), "SO_REUSEADDR");
    // Accepted sockets inherit this option.
    must(setsockopt(listener, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on), "TCP_NODELAY");
    must(bind(listener, (struct sockaddr *)&address, sizeof address), "bind");
    must(listen(listener, SOMAXCONN), "listen");
    return listener;
}

static void watch(int loop, int handle) {
    struct epoll_event event = {.events = EPOLLIN, .data.fd = handle};
    must(epoll_ctl(loop, EPOLL_CTL_ADD, handle, &event), "epoll_ctl");
}

int main(int count, char **arguments) {
    FILE *file = count == 4 ? fopen(arguments[3], "rb") : NULL;
    if (file == NULL) {
        fputs("usage: bare_loop ADDRESS PORT ANSWER_FILE\n", stderr);
        return 1;
    }
    char request[MAX_BYTES], answer[MAX_BYTES];
    ssize_t length = fread(answer, 1, sizeof answer, file);
    if (length == 0 || !feof(file)) {
        fprintf(stderr, "the answer must have 1 to %d bytes\n", MAX_BYTES - 1);
        return 1;
    }

    int listener = listen_on(arguments[1], atoi(arguments[2]));
    int loop = must(epoll_create1(0), "epoll_create1");
    watch(loop, listener);
    for (;;) {
        struct epoll_event events[MAX_EVENTS];
        int ready = epoll_wait(loop, events, MAX_EVENTS, -1);
        if (errno != EINTR)
            must(ready, "epoll_wait");
        for (int i = 0; i < ready; i++) {
            int handle = events[i].data.fd;
            if (handle == listener)
                watch(loop, must(accept4(listener, NULL, NULL, SOCK_NONBLOCK), "accept"));
            else if (recv(handle, request, sizeof request, 0) <= 0 || send(handle, answer, length, MSG_NOSIGNAL) != length)
                close(handle);
        }
    }
}
