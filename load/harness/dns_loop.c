// usage: dns_loop ADDRESS QUESTIONS IN_FLIGHT SECONDS
// Sends a DNS question for each answer, and prints how many were answered in time. A lost question or an answer without records fails.
// In the file QUESTIONS, a byte with its length precedes each packet.
#include <arpa/inet.h>
#include <err.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/time.h>
#include <time.h>

static unsigned char questions[1 << 22];
static size_t size, next;

static double now(void) {
    struct timespec time;
    clock_gettime(CLOCK_MONOTONIC, &time);
    return time.tv_sec + time.tv_nsec / 1e9;
}

static void ask(int agent) {
    if (send(agent, questions + next + 1, questions[next], 0) < 0) err(1, "send");
    next = (next + 1 + questions[next]) % size;
}

int main(int count, char **words) {
    if (count != 5) errx(2, "usage: dns_loop ADDRESS QUESTIONS IN_FLIGHT SECONDS");
    FILE *file = fopen(words[2], "rb");
    if (!file || !(size = fread(questions, 1, sizeof questions, file)) || !feof(file)) errx(1, "cannot read all of %s", words[2]);

    struct sockaddr_in address = {.sin_family = AF_INET, .sin_port = htons(8600), .sin_addr.s_addr = inet_addr(words[1])};
    struct timeval patience = {.tv_sec = 30};
    int agent = socket(AF_INET, SOCK_DGRAM, 0);
    if (setsockopt(agent, SOL_SOCKET, SO_RCVTIMEO, &patience, sizeof patience)) err(1, "setsockopt");
    if (connect(agent, (struct sockaddr *)&address, sizeof address)) err(1, "connect");

    int in_flight = atoi(words[3]);
    double end = now() + atoi(words[4]);
    long answered = 0;
    for (int i = 0; i < in_flight; i++) ask(agent);
    while (in_flight > 0) {
        unsigned char answer[4096];
        if (recv(agent, answer, sizeof answer, 0) < 12) err(1, "%d questions got no answer", in_flight);
        int code = answer[3] & 15, records = answer[6] << 8 | answer[7];
        if (code != 0 || records == 0) errx(1, "an answer has the code %d and %d records", code, records);
        if (now() < end) {
            answered++;
            ask(agent);
        } else {
            in_flight--;
        }
    }
    printf("%ld\n", answered);
}
