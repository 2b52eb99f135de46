/* A key-value server on canonical's raft library. One libuv loop serves its nodes and the clients.
 *
 *     GET  /kv/KEY            200 VALUE, 404 where there is nothing
 *     PUT  /kv/KEY            200; the body is the new value
 *     POST /kv/KEY?old=OLD    the same, but 409 where the value is not OLD; an empty one is nothing
 *     GET  /status            200 {"role": …, "term": …, "leader": …}, 503 without a leader
 *     GET  /digest            200, a hash of all keys and values
 *     GET  /applied           200 {"applied": INDEX, "digest": …, "recent": "INDEX=DIGEST …"}
 *     GET  /members           200 {"voters": " ID ID …", "learners": " ID …"}
 *     POST /add/ID, /learner/ID, /remove/ID    200 once the change of members is committed
 *     POST /transfer/ID       200 once a transfer of leadership has begun
 *
 * A node that does not lead answers 307 with the leader's address, or 503 if it knows of none: in both
 * cases nothing was done. After a 500 the change may still take effect.
 */
#define _GNU_SOURCE /* for strcasestr */
#include <netinet/tcp.h>
#include <raft.h>
#include <raft/uv.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "../../../adapters/canonical-raft/whitewater_trace.h"

#ifdef RAFT_VERSION_NUMBER /* Later versions have other names. */
#define RAFT_IO_REQUEST_VOTE RAFT_REQUEST_VOTE
#define RAFT_IO_REQUEST_VOTE_RESULT RAFT_REQUEST_VOTE_RESULT
#define RAFT_IO_INSTALL_SNAPSHOT RAFT_INSTALL_SNAPSHOT
#define raft_tribool_true true
#endif

/* Texts have a fixed size, so that log entries and snapshots are plain copies of memory. */
enum { TEXT = 64, DIGESTS_KEPT = 256, BODY = 40 * DIGESTS_KEPT };

struct pair {
    char key[TEXT], value[TEXT];
};

/* A log entry. The library requires a multiple of 8 bytes. */
struct change {
    char method[8], key[TEXT], old[TEXT], new[TEXT];
};

/* A connection, and the one request on it that is being served. */
struct client {
    uv_tcp_t tcp;
    uv_write_t write;
    struct raft_apply apply;
    struct raft_barrier barrier;
    struct raft_change change;
    raft_id member; /* whose role is to change */
    int role;
    trace_id read;
    raft_term term; /* in which its change was proposed */
    char key[TEXT], path[TEXT], request[4096], answer[BODY + 256];
    size_t length; /* bytes of the request received so far */
};

static struct raft raft;
static struct raft_configuration cluster; /* all nodes, members or not */
static struct pair *pairs;
static size_t pairs_count;
static unsigned long long digest; /* the sum of the hashes of all pairs */
static struct {
    unsigned long long index, digest;
} recent[DIGESTS_KEPT];
static const char *reads, *port;

static void check(const char *what, int error, const char *why) {
    if (error != 0) {
        fprintf(stderr, "failed to %s: %s\n", what, why);
        exit(1);
    }
}

/* The state machine. */

static struct pair *find(const char *key) {
    for (size_t i = 0; i < pairs_count; i++)
        if (strcmp(pairs[i].key, key) == 0) return &pairs[i];
    return NULL;
}

static unsigned long long hash(const struct pair *pair) {
    return raft_digest(pair->value, raft_digest(pair->key, 0));
}

/* The result is the changed pair, or NULL if the old value did not match. */
static int apply(struct raft_fsm *fsm, const struct raft_buffer *entry, void **result) {
    const struct change *change = entry->base;
    struct pair *pair = find(change->key);
    *result = NULL;
    if (strcmp(change->method, "POST") == 0 && strcmp(change->old, pair ? pair->value : "") != 0) return 0;
    if (pair == NULL) {
        struct pair *more = raft_realloc(pairs, (pairs_count + 1) * sizeof *pairs);
        if (more == NULL) return RAFT_NOMEM;
        pairs = more;
        pair = &pairs[pairs_count++];
        strcpy(pair->key, change->key);
    } else {
        digest -= hash(pair);
    }
    strcpy(pair->value, change->new);
    digest += hash(pair);
    raft_index index = raft_last_applied(&raft) + 1;
    recent[index % DIGESTS_KEPT].index = index;
    recent[index % DIGESTS_KEPT].digest = digest;
    *result = pair;
    return 0;
}

static int snapshot(struct raft_fsm *fsm, struct raft_buffer *buffers[], unsigned *count) {
    size_t size = pairs_count * sizeof *pairs;
    struct raft_buffer *buffer = raft_malloc(sizeof *buffer);
    void *copy = raft_malloc(size);
    if (buffer == NULL || copy == NULL) return RAFT_NOMEM;
    *buffer = (struct raft_buffer){memcpy(copy, pairs, size), size};
    *buffers = buffer;
    *count = 1;
    return 0;
}

/* The buffer is ours from now on. */
static int restore(struct raft_fsm *fsm, struct raft_buffer *buffer) {
    raft_free(pairs);
    pairs = buffer->base;
    pairs_count = buffer->len / sizeof *pairs;
    digest = 0;
    for (size_t i = 0; i < pairs_count; i++) digest += hash(&pairs[i]);
    return 0;
}

/* The library logs nothing. These functions log around its own. */

static struct raft_io plain_io;

static void log_role(void) {
    static raft_term term;
    static int state;
    if (state == raft_state(&raft) && term == raft.current_term) return;
    state = raft_state(&raft);
    term = raft.current_term;
    if (state == RAFT_LEADER) fprintf(stderr, "leading in term %llu\n", term);
    if (state == RAFT_FOLLOWER) fprintf(stderr, "following in term %llu\n", term);
}

static int send_logged(struct raft_io *io, struct raft_io_send *request, const struct raft_message *message,
                       raft_io_send_cb done) {
    static raft_term stood;
    const struct raft_request_vote_result *vote = &message->request_vote_result;
    log_role();
    if (message->type == RAFT_IO_REQUEST_VOTE && !message->request_vote.pre_vote && message->request_vote.term != stood)
        fprintf(stderr, "standing in term %llu\n", stood = message->request_vote.term);
    if (message->type == RAFT_IO_REQUEST_VOTE_RESULT && vote->vote_granted && vote->pre_vote != raft_tribool_true)
        fprintf(stderr, "voted for %llu in term %llu\n", message->server_id, vote->term);
    if (message->type == RAFT_IO_INSTALL_SNAPSHOT) fprintf(stderr, "sending a snapshot to %llu\n", message->server_id);
    return plain_io.send(io, request, message, done);
}

/* One snapshot is written at a time. One from the leader keeps no entries. */
static raft_io_snapshot_put_cb after_put;
static bool installing;

static void on_put(struct raft_io_snapshot_put *request, int error) {
    if (error == 0) fprintf(stderr, "%s a snapshot\n", installing ? "installed" : "took");
    after_put(request, error);
}

static int put_logged(struct raft_io *io, unsigned trailing, struct raft_io_snapshot_put *request,
                      const struct raft_snapshot *snapshot, raft_io_snapshot_put_cb done) {
    after_put = done;
    installing = trailing == 0;
    return plain_io.snapshot_put(io, trailing, request, snapshot, on_put);
}

/* TCP retries ever more rarely, and would stay silent long after a partition has healed. */

static struct raft_uv_transport plain_transport;
static raft_uv_connect_cb after_connect;

static void on_connected(struct raft_uv_connect *request, uv_stream_t *stream, int error) {
    int socket, limit_ms = 2000;
    if (error == 0 && uv_fileno((uv_handle_t *)stream, &socket) == 0) {
        setsockopt(socket, IPPROTO_TCP, TCP_USER_TIMEOUT, &limit_ms, sizeof limit_ms);
        uv_tcp_nodelay((uv_tcp_t *)stream, 1);
    }
    after_connect(request, stream, error);
}

static int connect_limited(struct raft_uv_transport *transport, struct raft_uv_connect *request, raft_id id,
                           const char *address, raft_uv_connect_cb done) {
    after_connect = done;
    return plain_transport.connect(transport, request, id, address, on_connected);
}

/* Answers. A client is not read from while it is being served, so it cannot go away meanwhile. */

static void allocate(uv_handle_t *tcp, size_t size, uv_buf_t *buffer);
static void on_read(uv_stream_t *tcp, ssize_t size, const uv_buf_t *buffer);

static void on_written(uv_write_t *write, int status) {
    struct client *client = write->data;
    client->length = 0;
    uv_read_start((uv_stream_t *)&client->tcp, allocate, on_read);
}

static void answer(struct client *client, const char *status, const char *body) {
    int length = snprintf(client->answer, sizeof client->answer, "HTTP/1.1 %s\r\nContent-Length: %zu\r\n\r\n%s",
                          status, strlen(body), body);
    uv_buf_t buffer = uv_buf_init(client->answer, length);
    uv_write(&client->write, (uv_stream_t *)&client->tcp, &buffer, 1, on_written);
}

static void answer_value(struct client *client) {
    struct pair *pair = find(client->key);
    bool there = pair != NULL && pair->value[0] != 0;
    trace_serve_read(client->read);
    answer(client, there ? "200 OK" : "404 Not Found", there ? pair->value : "");
}

static void answer_error(struct client *client, int error) {
    raft_id leader;
    const char *address;
    char redirect[256];
    raft_leader(&raft, &leader, &address);
    if (error != RAFT_NOTLEADER) {
        answer(client, "500 Internal Server Error", raft_strerror(error));
    } else if (address == NULL) {
        answer(client, "503 Service Unavailable", "there is no leader");
    } else {
        snprintf(redirect, sizeof redirect, "307 Temporary Redirect\r\nLocation: http://%.*s:%s%s",
                 (int)strcspn(address, ":"), address, port, client->path);
        answer(client, redirect, "");
    }
}

static void answer_status(struct client *client) {
    static const char *roles[] = {"unavailable", "follower", "candidate", "leader"};
    raft_id leader;
    const char *address;
    char body[128];
    raft_leader(&raft, &leader, &address);
    snprintf(body, sizeof body, "{\"role\": \"%s\", \"term\": %llu, \"leader\": %llu}\n", roles[raft_state(&raft)],
             raft.current_term, leader);
    answer(client, leader != 0 ? "200 OK" : "503 Service Unavailable", body);
}

static void answer_digest(struct client *client) {
    char body[32];
    snprintf(body, sizeof body, "%llx\n", digest);
    answer(client, "200 OK", body);
}

static void answer_applied(struct client *client) {
    char body[BODY], *end = body;
    end += sprintf(end, "{\"applied\": %llu, \"digest\": \"%llx\", \"recent\": \"", raft_last_applied(&raft), digest);
    for (int i = 0; i < DIGESTS_KEPT; i++)
        if (recent[i].index != 0) end += sprintf(end, " %llu=%llx", recent[i].index, recent[i].digest);
    strcpy(end, "\"}\n");
    answer(client, "200 OK", body);
}

enum { OUTSIDE = -1 };

static int role_of(raft_id id) {
    for (unsigned i = 0; i < raft.configuration.n; i++)
        if (raft.configuration.servers[i].id == id) return raft.configuration.servers[i].role;
    return OUTSIDE;
}

static void answer_members(struct client *client) {
    char body[BODY], *end = stpcpy(body, "{\"voters\": \"");
    for (raft_id id = 1; id <= cluster.n; id++)
        if (role_of(id) == RAFT_VOTER) end += sprintf(end, " %llu", id);
    end = stpcpy(end, "\", \"learners\": \"");
    for (raft_id id = 1; id <= cluster.n; id++)
        if (role_of(id) != RAFT_VOTER && role_of(id) != OUTSIDE) end += sprintf(end, " %llu", id);
    strcpy(end, "\"}\n");
    answer(client, "200 OK", body);
}

/* Requests. */

static void on_barrier(struct raft_barrier *barrier, int error) {
    if (error != 0) answer_error(barrier->data, error);
    else answer_value(barrier->data);
}

static void on_applied(struct raft_apply *apply, int error, void *pair) {
    if (error == 0) trace_serve_write(apply->index, ((struct client *)apply->data)->term);
    if (error != 0) answer_error(apply->data, error);
    else answer(apply->data, pair != NULL ? "200 OK" : "409 Conflict", "");
}

/* Once a barrier is applied, so is every change acknowledged before it. */
static void serve_read(struct client *client) {
    client->read = trace_read();
    bool leads = raft_state(&raft) == RAFT_LEADER;
    if (strcmp(reads, "local") == 0 || (strcmp(reads, "leader") == 0 && leads)) {
        answer_value(client);
        return;
    }
    int error = raft_barrier(&raft, &client->barrier, on_barrier);
    if (error != 0) answer_error(client, error);
}

static void serve_change(struct client *client, const struct change *change) {
    struct raft_buffer entry = {raft_malloc(sizeof *change), sizeof *change};
    if (entry.base == NULL) {
        answer_error(client, RAFT_NOMEM);
        return;
    }
    memcpy(entry.base, change, sizeof *change);
    client->term = raft.current_term;
    int error = raft_apply(&raft, &client->apply, &entry, 1, on_applied);
    if (error != 0) {
        raft_free(entry.base);
        answer_error(client, error);
    }
}

static void on_settled(struct raft_barrier *barrier, int error) {
    if (error != 0) answer_error(barrier->data, error);
    else answer(barrier->data, "200 OK", "");
}

static void serve_member(struct client *client);

static void on_changed(struct raft_change *change, int error) {
    struct client *client = change->data;
    if (error != 0) answer_error(client, error);
    else if (role_of(client->member) == client->role) answer(client, "200 OK", "");
    else serve_member(client);
}

/* A new member is a spare at first. It gets a vote only once it has caught up. */
static void serve_member(struct client *client) {
    raft_id id = client->member;
    int error;
    const char *check = getenv("CHECK_LEADER");
    bool checks_leader = check != NULL && strcmp(check, "on") == 0;
    /* On another node, 0.22.1 fails an assertion in raft_add and raft_remove. */
    if (checks_leader && raft_state(&raft) != RAFT_LEADER) error = RAFT_NOTLEADER;
    else if (role_of(id) == client->role) error = raft_barrier(&raft, &client->barrier, on_settled);
    else if (client->role == OUTSIDE) error = raft_remove(&raft, &client->change, id, on_changed);
    else if (role_of(id) != OUTSIDE) error = raft_assign(&raft, &client->change, id, client->role, on_changed);
    else error = raft_add(&raft, &client->change, id, cluster.servers[id - 1].address, on_changed);
    if (error != 0) answer_error(client, error);
}

static void serve_about_node(struct client *client, const char *verb) {
    static struct raft_transfer transfer; /* The library refuses a second one meanwhile. */
    if (strcmp(verb, "transfer") == 0) {
        int error = raft_transfer(&raft, &transfer, client->member, NULL);
        if (error != 0) answer_error(client, error);
        else answer(client, "200 OK", "");
    } else if (strcmp(verb, "add") == 0 || strcmp(verb, "learner") == 0 || strcmp(verb, "remove") == 0) {
        client->role = verb[0] == 'a' ? RAFT_VOTER : verb[0] == 'l' ? RAFT_STANDBY : OUTSIDE;
        serve_member(client);
    } else {
        answer(client, "400 Bad Request", "expected /add, /learner, /remove or /transfer\n");
    }
}

static void serve(struct client *client, const char *body) {
    char verb[TEXT];
    struct change change = {0};
    int end = 0;
    sscanf(client->request, "%7s %63s%n", change.method, client->path, &end);
    bool fits = client->request[end] == ' ' && strlen(body) < TEXT;
    bool key = sscanf(client->path, "/kv/%63[^?]?old=%63s", change.key, change.old) >= 1;
    strcpy(client->key, change.key);
    if (!fits) {
        answer(client, "400 Bad Request", "expected a path and a value of at most 63 bytes\n");
    } else if (strcmp(client->path, "/status") == 0) {
        answer_status(client);
    } else if (strcmp(client->path, "/digest") == 0) {
        answer_digest(client);
    } else if (strcmp(client->path, "/applied") == 0) {
        answer_applied(client);
    } else if (strcmp(client->path, "/members") == 0) {
        answer_members(client);
    } else if (!key && sscanf(client->path, "/%63[a-z]/%llu", verb, &client->member) == 2 && client->member >= 1 &&
               client->member <= cluster.n) {
        serve_about_node(client, verb);
    } else if (!key) {
        answer(client, "400 Bad Request", "there is no such path or node\n");
    } else if (strcmp(change.method, "GET") == 0) {
        serve_read(client);
    } else if (strcmp(change.method, "PUT") == 0 || strcmp(change.method, "POST") == 0) {
        strcpy(change.new, body);
        serve_change(client, &change);
    } else {
        answer(client, "405 Method Not Allowed", "expected GET, PUT or POST\n");
    }
}

/* HTTP: a request is served once its header and its whole body have arrived. */

static void allocate(uv_handle_t *tcp, size_t size, uv_buf_t *buffer) {
    struct client *client = tcp->data;
    *buffer = uv_buf_init(client->request + client->length, sizeof client->request - 1 - client->length);
}

static void on_closed(uv_handle_t *tcp) {
    free(tcp->data);
}

static void on_read(uv_stream_t *tcp, ssize_t size, const uv_buf_t *buffer) {
    struct client *client = tcp->data;
    if (size < 0) { /* The client disconnected, or its request is too long. */
        uv_close((uv_handle_t *)tcp, on_closed);
        return;
    }
    client->length += size;
    client->request[client->length] = 0;
    char *body = strstr(client->request, "\r\n\r\n");
    char *announced = strcasestr(client->request, "\r\nContent-Length:");
    if (body != NULL && strlen(body + 4) >= (announced ? strtoul(announced + 17, NULL, 10) : 0)) {
        uv_read_stop(tcp);
        serve(client, body + 4);
    }
}

static void on_connection(uv_stream_t *listener, int status) {
    struct client *client = calloc(1, sizeof *client);
    check("serve a client", client == NULL, "out of memory");
    client->tcp.data = client->write.data = client->apply.data = client->barrier.data = client->change.data = client;
    uv_tcp_init(listener->loop, &client->tcp);
    if (uv_accept(listener, (uv_stream_t *)&client->tcp) != 0) uv_close((uv_handle_t *)&client->tcp, on_closed);
    else uv_read_start((uv_stream_t *)&client->tcp, allocate, on_read);
}

int main(int argc, char **argv) {
    if (argc != 6 && argc != 10 && argc != 11) {
        fprintf(stderr, "usage: %s ID IP:PORT,IP:PORT,... HTTP-PORT FOLDER barrier|leader|local"
                        " [ELECTION-MS SNAPSHOT-ENTRIES TRAILING-ENTRIES PRE-VOTE:on|off [TRACE:on|off]]\n", argv[0]);
        return 2;
    }
    raft_id id = strtoull(argv[1], NULL, 10), nodes = 0;
    port = argv[3];
    reads = argv[5];

    raft_configuration_init(&cluster);
    for (char *address = strtok(argv[2], ","); address != NULL; address = strtok(NULL, ","))
        check("add a node", raft_configuration_add(&cluster, ++nodes, address, RAFT_VOTER), address);
    check("find this node", id < 1 || id > nodes, "its ID is not in the cluster");
    const char *address = cluster.servers[id - 1].address;

    static struct raft_uv_transport transport;
#ifdef RAFT_VERSION_NUMBER
    transport.version = 1;
#endif
    static struct raft_io io;
    static struct raft_fsm fsm = {.version = 1, .apply = apply, .snapshot = snapshot, .restore = restore};
    uv_loop_t *loop = uv_default_loop();
    signal(SIGPIPE, SIG_IGN); /* libuv reports lost connections as errors. */
    check("prepare the network", raft_uv_tcp_init(&transport, loop), transport.errmsg);
    check("open the folder", raft_uv_init(&io, loop, argv[4], &transport), io.errmsg);
    check("prepare Raft", raft_init(&raft, &io, &fsm, id, address), raft.errmsg);
    if (argc == 11 && strcmp(argv[10], "on") == 0) trace_attach(&raft);
    plain_io = io;
    io.send = send_logged;
    io.snapshot_put = put_logged;
    plain_transport = transport;
    transport.connect = connect_limited;
    if (argc >= 10) {
        raft_set_election_timeout(&raft, atoi(argv[6]));
        raft_set_heartbeat_timeout(&raft, atoi(argv[6]) / 10);
        raft_set_snapshot_threshold(&raft, atoi(argv[7]));
        raft_set_snapshot_trailing(&raft, atoi(argv[8]));
        raft_set_pre_vote(&raft, strcmp(argv[9], "on") == 0);
    }
    raft_set_install_snapshot_timeout(&raft, raft.election_timeout); /* By default, a resend takes 30 s. */
    raft_uv_set_connect_retry_delay(&io, raft.heartbeat_timeout);    /* By default, 1 s. */
    int error = raft_bootstrap(&raft, &cluster); /* Fails if a log already exists. */
    check("found the cluster", error != RAFT_CANTBOOTSTRAP ? error : 0, raft_errmsg(&raft));
    check("start Raft", raft_start(&raft), raft_errmsg(&raft));

    uv_tcp_t listener;
    struct sockaddr_in here;
    char ip[TEXT];
    snprintf(ip, sizeof ip, "%.*s", (int)strcspn(address, ":"), address);
    uv_tcp_init(loop, &listener);
    error = uv_ip4_addr(ip, atoi(port), &here);
    if (error == 0) error = uv_tcp_bind(&listener, (struct sockaddr *)&here, 0);
    if (error == 0) error = uv_listen((uv_stream_t *)&listener, 128, on_connection);
    check("listen for clients", error, error != 0 ? uv_strerror(error) : "");
    return uv_run(loop, UV_RUN_DEFAULT);
}
