/* Writes Whitewater's Raft trace for canonical/raft 0.15 and cowsql/raft 0.22. Include it in one source file:
 *
 *     raft_init(&raft, &io, &fsm, id, address);
 *     trace_attach(&raft);                 before raft_start
 *
 * To have the answers to clients checked too:
 *
 *     trace_id read = trace_read();              when a linearizable read arrives
 *     trace_serve_read(read);                    before it is answered
 *     trace_serve_write(request->index, term);   before a raft_apply is acknowledged, with the term of that call
 *
 * It follows one node in a process, on the thread of its loop. Without WHITEWATER_RAFT_TRACE it does nothing.
 */
#ifndef WHITEWATER_TRACE_H
#define WHITEWATER_TRACE_H

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <raft.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/* This file reads the library's private fields, and relies on the order of its calls. */
#ifdef RAFT_VERSION_NUMBER
#if RAFT_VERSION_NUMBER != 2201
#error "whitewater_trace.h knows only canonical/raft 0.15.0 and cowsql/raft 0.22.1: build without it, or with one of those"
#endif
#define TRACE_MESSAGE(name) RAFT_##name
#define TRACE_PRE_VOTE true
#else
/* Early versions do not tell their number, so 0.15.0 is recognized by the layout of its structs. */
static_assert(sizeof(struct raft) == 656 && offsetof(struct raft, commit_index) == 184 && sizeof(struct raft_io) == 408 &&
                  sizeof(struct raft_fsm) == 56 && sizeof(struct raft_message) == 88,
              "whitewater_trace.h knows only canonical/raft 0.15.0 (64-bit) and cowsql/raft 0.22.1: "
              "build without it, or with one of those");
#define TRACE_MESSAGE(name) RAFT_IO_##name
#define TRACE_PRE_VOTE raft_tribool_true
#endif

/* A read or write is named by the `seq` of its line. */
typedef unsigned long long trace_id;

static struct {
    struct raft *raft; /* NULL if nothing is traced */
    struct raft_io io; /* This and the next three are what the trace wraps. */
    struct raft_fsm fsm;
    raft_io_tick_cb tick;
    raft_io_recv_cb receive;
    int file;
    char *lines;
    size_t length, capacity;
    trace_id seq;
    const char *role;
    raft_term role_term, stored_term;
    raft_index commit, last_index;
    raft_index restored_index; /* The state machine is not told which snapshot it gets. */
    raft_term restored_term;
} trace;

/* Lines. They are flushed before the node touches its disk or the network, and before it waits. */

static void trace_require(bool holds) {
    if (holds) return;
    perror("cannot write WHITEWATER_RAFT_TRACE");
    exit(1);
}

static void trace_flush(void) {
    for (size_t done = 0; done < trace.length;) {
        ssize_t written = write(trace.file, trace.lines + done, trace.length - done);
        trace_require(written > 0 || errno == EINTR);
        if (written > 0) done += (size_t)written;
    }
    trace.length = 0;
}

static inline void trace_text(const char *text) {
    size_t length = strlen(text);
    if (trace.length + length > trace.capacity) {
        trace.capacity = 2 * (trace.length + length);
        trace.lines = realloc(trace.lines, trace.capacity);
        trace_require(trace.lines != NULL);
    }
    memcpy(trace.lines + trace.length, text, length);
    trace.length += length;
}

static void trace_number(const char *prefix, unsigned long long number) {
    char digits[21] = {0}, *first = &digits[20];
    do *--first = (char)('0' + number % 10);
    while ((number /= 10) != 0);
    trace_text(prefix);
    trace_text(first);
}

/* For node ids and hashes, which may exceed the trace's largest number. */
static void trace_name(const char *prefix, unsigned long long name) {
    trace_text(prefix);
    trace_number("\"", name);
    trace_text("\"");
}

static void trace_begin(const char *event) {
    trace_name("{\"node\":", trace.raft->id);
    trace_number(",\"seq\":", ++trace.seq);
    trace_text(",\"event\":\"");
    trace_text(event);
    trace_text("\"");
}

static trace_id trace_begin_with_id(const char *event) {
    trace_begin(event);
    trace_number(",\"id\":", trace.seq);
    return trace.seq;
}

static void trace_end(void) {
    trace_text("}\n");
}

static void trace_end_and_flush(void) {
    trace_end();
    trace_flush();
}

/* Fields. */

static void trace_hash(const struct raft_buffer *content) {
    uint64_t hash = content->len, word;
    /* The library requires a multiple of 8 bytes. */
    for (size_t offset = 0; offset + sizeof word <= content->len; offset += sizeof word) {
        memcpy(&word, (const char *)content->base + offset, sizeof word);
        hash = (hash ^ word) * 0x9e3779b97f4a7c15;
        hash ^= hash >> 32;
    }
    trace_name(",\"hash\":", hash);
}

static void trace_members(const struct raft_configuration *members) {
    for (int votes = 1; votes >= 0; votes--) {
        unsigned listed = 0;
        trace_text(votes ? ",\"members\":{\"voters\":[" : "],\"learners\":[");
        for (unsigned i = 0; i < members->n; i++)
            if ((members->servers[i].role == RAFT_VOTER) == votes)
                trace_name(listed++ ? "," : "", members->servers[i].id);
    }
    trace_text("]}");
}

static uint64_t trace_little_endian(const char *bytes) {
    uint64_t number = 0;
    for (int i = 7; i >= 0; i--) number = number << 8 | (unsigned char)bytes[i];
    return number;
}

/* 0.15 exports no decoder. A version byte and a count come first, then each server's id, address and role. */
static void trace_encoded_members(const char *encoded) {
    struct raft_configuration members;
    raft_configuration_init(&members);
    const char *server = encoded + 9;
    for (uint64_t left = trace_little_endian(encoded + 1); left > 0; left--) {
        const char *address = server + 8, *role = address + strlen(address) + 1;
        trace_require(raft_configuration_add(&members, trace_little_endian(server), address, *role) == 0);
        server = role + 1;
    }
    trace_members(&members);
    raft_configuration_close(&members);
}

static void trace_open_entry(const char *prefix, raft_index index, raft_term term) {
    trace_text(prefix);
    trace_number("{\"index\":", index);
    trace_number(",\"term\":", term);
}

static void trace_position(const char *prefix, raft_index index, raft_term term) {
    trace_open_entry(prefix, index, term);
    trace_text("}");
}

static void trace_snapshot(const struct raft_snapshot *snapshot) {
    trace_open_entry(",\"snapshot\":", snapshot->index, snapshot->term);
    trace_members(&snapshot->configuration);
    trace_text("}");
}

enum trace_detail { TRACE_OUTLINE, TRACE_HASHES };

static void trace_entries(raft_index first, const struct raft_entry entries[], size_t count, enum trace_detail detail) {
    for (size_t i = 0; i < count; i++) {
        bool is_inner = i > 0 && i + 1 < count && entries[i - 1].term == entries[i + 1].term;
        if (detail == TRACE_OUTLINE && is_inner && entries[i].type != RAFT_CHANGE) continue;
        trace_open_entry(i == 0 ? ",\"entries\":[" : ",", first + i, entries[i].term);
        if (detail == TRACE_HASHES) trace_hash(&entries[i].buf);
        if (entries[i].type == RAFT_CHANGE) trace_encoded_members(entries[i].buf.base);
        trace_text(i + 1 < count ? "}" : "}]");
    }
}

/* No hook tells of roles and commits, so they are looked up whenever the node acts. */

static void trace_role(void) {
    static const char *const roles[] = {NULL, "follower", "candidate", "leader"};
    const struct raft *raft = trace.raft;
    const char *role = roles[raft->state];
    if (raft->state == RAFT_CANDIDATE && raft->candidate_state.in_pre_vote) role = "pre_candidate";
    if (role == NULL || (role == trace.role && raft->current_term == trace.role_term)) return;
    trace.role = role;
    trace.role_term = raft->current_term;
    trace_begin("role");
    trace_text(",\"role\":\"");
    trace_text(role);
    trace_number("\",\"term\":", trace.role_term);
    trace_end();
}

static void trace_state(void) {
    trace_role();
    if (trace.raft->commit_index <= trace.commit) return;
    trace.commit = trace.raft->commit_index;
    trace_begin("commit");
    trace_number(",\"index\":", trace.commit);
    trace_end();
}

static void trace_end_step(void) {
    trace_state();
    trace_flush();
}

/* The network. Pre-votes and transfers bind nobody, and are left out. */

static void trace_begin_message(const char *event, const char *kind, raft_id peer, raft_term term) {
    trace_begin(event);
    trace_text(",\"kind\":\"");
    trace_text(kind);
    trace_name("\",\"peer\":", peer);
    trace_number(",\"term\":", term);
}

static void trace_message(const char *event, const struct raft_message *message) {
    raft_id peer = message->server_id;
    if (message->type == TRACE_MESSAGE(APPEND_ENTRIES)) {
        const struct raft_append_entries *append = &message->append_entries;
        trace_begin_message(event, "append", peer, append->term);
        trace_position(",\"previous\":", append->prev_log_index, append->prev_log_term);
        trace_entries(append->prev_log_index + 1, append->entries, append->n_entries, TRACE_OUTLINE);
        trace_number(",\"commit\":", append->leader_commit);
    } else if (message->type == TRACE_MESSAGE(APPEND_ENTRIES_RESULT)) {
        const struct raft_append_entries_result *reply = &message->append_entries_result;
        trace_begin_message(event, "append_reply", peer, reply->term);
        if (reply->rejected == 0) trace_number(",\"matched\":", reply->last_log_index);
    } else if (message->type == TRACE_MESSAGE(REQUEST_VOTE) && !message->request_vote.pre_vote) {
        const struct raft_request_vote *vote = &message->request_vote;
        trace_begin_message(event, "vote", peer, vote->term);
        trace_position(",\"last\":", vote->last_log_index, vote->last_log_term);
    } else if (message->type == TRACE_MESSAGE(REQUEST_VOTE_RESULT) &&
               message->request_vote_result.pre_vote != TRACE_PRE_VOTE) {
        const struct raft_request_vote_result *reply = &message->request_vote_result;
        trace_begin_message(event, "vote_reply", peer, reply->term);
        trace_text(reply->vote_granted ? ",\"granted\":true" : ",\"granted\":false");
    } else if (message->type == TRACE_MESSAGE(INSTALL_SNAPSHOT)) {
        const struct raft_install_snapshot *snapshot = &message->install_snapshot;
        trace_begin_message(event, "snapshot", peer, snapshot->term);
        trace_position(",\"last\":", snapshot->last_index, snapshot->last_term);
    } else {
        return;
    }
    trace_end();
}

static int trace_send(struct raft_io *io, struct raft_io_send *request, const struct raft_message *message,
                      raft_io_send_cb done) {
    trace_state();
    trace_message("send", message);
    trace_flush();
    return trace.io.send(io, request, message, done);
}

static void trace_on_receive(struct raft_io *io, struct raft_message *message) {
    trace_state();
    trace_message("receive", message);
    trace.receive(io, message);
    trace_end_step();
}

static void trace_on_tick(struct raft_io *io) {
    trace.tick(io);
    trace_end_step();
}

static int trace_start(struct raft_io *io, unsigned tick_ms, raft_io_tick_cb tick, raft_io_recv_cb receive) {
    trace.tick = tick;
    trace.receive = receive;
    return trace.io.start(io, tick_ms, trace_on_tick, trace_on_receive);
}

/* The disk. By the contract of raft_io, a write that has succeeded is durable. */

static void trace_outcome(trace_id id, int error) {
    trace_begin(error == 0 ? "synced" : "failed");
    trace_number(",\"id\":", id);
    trace_end();
}

static int trace_load(struct raft_io *io, raft_term *term, raft_id *vote, struct raft_snapshot **snapshot,
                      raft_index *first, struct raft_entry *entries[], size_t *count) {
    int error = trace.io.load(io, term, vote, snapshot, first, entries, count);
    if (error != 0) return error;
    trace.stored_term = *term;
    trace.last_index = *first + *count - 1;
    trace_begin("boot");
    trace_number(",\"term\":", *term);
    if (*vote != 0) trace_name(",\"vote\":", *vote);
    if (*snapshot != NULL) {
        trace.restored_index = (*snapshot)->index;
        trace.restored_term = (*snapshot)->term;
        trace_snapshot(*snapshot);
    } else if (*count > 0) {
        trace_text(",\"commit\":1"); /* The entry of raft_bootstrap needs no leader. */
    }
    trace_entries(*first, *entries, *count, TRACE_OUTLINE);
    trace_end_and_flush();
    return 0;
}

static trace_id trace_ballot(raft_term term, raft_id vote) {
    trace_id id = trace_begin_with_id("write");
    trace_number(",\"term\":", term);
    if (vote != 0) trace_name(",\"vote\":", vote);
    trace_end_and_flush();
    return id;
}

static int trace_set_term(struct raft_io *io, raft_term term) {
    trace_id id = trace_ballot(term, 0);
    int error = trace.io.set_term(io, term);
    if (error == 0) trace.stored_term = term;
    trace_outcome(id, error);
    return error;
}

static int trace_set_vote(struct raft_io *io, raft_id vote) {
    trace_id id = trace_ballot(trace.stored_term, vote);
    int error = trace.io.set_vote(io, vote);
    trace_outcome(id, error);
    return error;
}

/* It has no callback. The next append confirms it. */
static int trace_truncate(struct raft_io *io, raft_index first) {
    if (first > trace.last_index) return trace.io.truncate(io, first); /* as 0.22 does before each append */
    trace_role();
    trace_id id = trace_begin_with_id("write");
    trace_number(",\"truncate\":", first);
    trace_end_and_flush();
    int error = trace.io.truncate(io, first);
    if (error != 0) trace_outcome(id, error);
    return error;
}

struct trace_append {
    struct raft_io_append wrapper, *request;
    raft_io_append_cb done;
    trace_id id;
};

static void trace_on_appended(struct raft_io_append *wrapper, int error) {
    struct trace_append *append = wrapper->data;
    raft_index last_index = raft_last_index(trace.raft);
    if (error == 0) trace_outcome(append->id, 0);
    append->done(append->request, error);
    /* Entries that stay in memory after an error are not taken back. They are only not synced. */
    if (error != 0 && raft_last_index(trace.raft) < last_index) trace_outcome(append->id, error);
    free(append);
    trace_end_step();
}

static int trace_append(struct raft_io *io, struct raft_io_append *request, const struct raft_entry entries[],
                        unsigned count, raft_io_append_cb done) {
    struct trace_append *append = malloc(sizeof *append);
    trace_require(append != NULL);
    trace.last_index = raft_last_index(trace.raft); /* The log in memory has them already. */
    raft_index first = trace.last_index + 1 - count;
    /* A commit of these very entries came after they were appended. */
    if (trace.raft->commit_index < first) trace_state();
    else trace_role();
    *append = (struct trace_append){{.data = append}, request, done, trace_begin_with_id("write")};
    trace_entries(first, entries, count, TRACE_HASHES);
    trace_end_and_flush();
    int error = trace.io.append(io, &append->wrapper, entries, count, trace_on_appended);
    if (error != 0) {
        trace_outcome(append->id, error);
        free(append);
    }
    return error;
}

struct trace_put {
    struct raft_io_snapshot_put wrapper, *request;
    raft_io_snapshot_put_cb done;
    trace_id id;
    bool is_received;
};

/* A received snapshot has replaced the log in memory, which no error takes back. */
static void trace_put_outcome(const struct trace_put *put, int error) {
    if (error == 0 || !put->is_received) trace_outcome(put->id, error);
}

static void trace_on_put(struct raft_io_snapshot_put *wrapper, int error) {
    struct trace_put *put = wrapper->data;
    trace_put_outcome(put, error);
    put->done(put->request, error);
    free(put);
    trace_end_step();
}

static int trace_put(struct raft_io *io, unsigned trailing, struct raft_io_snapshot_put *request,
                     const struct raft_snapshot *snapshot, raft_io_snapshot_put_cb done) {
    struct trace_put *put = malloc(sizeof *put);
    trace_require(put != NULL);
    trace_state();
    *put = (struct trace_put){{.data = put}, request, done, trace_begin_with_id("write"), trailing == 0};
    trace_snapshot(snapshot);
    if (put->is_received) {
        trace.restored_index = snapshot->index;
        trace.restored_term = snapshot->term;
        trace_number(",\"truncate\":", snapshot->index + 1);
    }
    trace_end_and_flush();
    int error = trace.io.snapshot_put(io, trailing, &put->wrapper, snapshot, trace_on_put);
    if (error != 0) {
        trace_put_outcome(put, error);
        free(put);
    }
    return error;
}

/* The state machine. A call that fails has not changed it, and may be repeated. */

static int trace_apply(struct raft_fsm *fsm, const struct raft_buffer *command, void **result) {
    trace_state();
    int error = trace.fsm.apply(fsm, command, result);
    if (error != 0) return error;
    trace_begin("apply");
    trace_number(",\"index\":", raft_last_applied(trace.raft) + 1);
    trace_hash(command);
    trace_end();
    return 0;
}

static int trace_restore(struct raft_fsm *fsm, struct raft_buffer *content) {
    int error = trace.fsm.restore(fsm, content);
    if (error != 0) return error;
    trace_begin("restore");
    trace_position(",\"snapshot\":", trace.restored_index, trace.restored_term);
    trace_end_and_flush();
    return 0;
}

/* What a server calls. */

static inline void trace_refuse(const char *why) {
    fprintf(stderr, "cannot write WHITEWATER_RAFT_TRACE: %s\n", why);
    exit(1);
}

/* Replaces single functions of the node's raft_io and raft_fsm. Their other functions, data and versions stay. */
static inline void trace_attach(struct raft *raft) {
    const char *path = getenv("WHITEWATER_RAFT_TRACE");
    if (path == NULL || path[0] == 0) return;
    if (trace.raft != NULL) trace_refuse("this process already traces a node (hint: attach only one)");
    if (raft->io == NULL || raft->fsm == NULL) trace_refuse("the node has no raft_io or no raft_fsm to wrap");
#ifdef RAFT_VERSION_NUMBER
    if (raft_version_number() != RAFT_VERSION_NUMBER)
        trace_refuse("the library that is loaded is not the version of raft.h (hint: link with 0.22.1)");
#endif
    trace.file = open(path, O_WRONLY | O_APPEND | O_CREAT | O_CLOEXEC, 0644);
    trace_require(trace.file >= 0);
    trace.raft = raft;
    trace.io = *raft->io;
    trace.fsm.apply = raft->fsm->apply;
    trace.fsm.restore = raft->fsm->restore;
    raft->io->load = trace_load;
    raft->io->start = trace_start;
    raft->io->send = trace_send;
    raft->io->set_term = trace_set_term;
    raft->io->set_vote = trace_set_vote;
    raft->io->truncate = trace_truncate;
    raft->io->append = trace_append;
    raft->io->snapshot_put = trace_put;
    raft->fsm->apply = trace_apply;
    raft->fsm->restore = trace_restore;
}

static inline trace_id trace_read(void) {
    if (trace.raft == NULL) return 0;
    trace_id id = trace_begin_with_id("read");
    trace_end_and_flush();
    return id;
}

static inline void trace_serve_read(trace_id id) {
    if (trace.raft == NULL) return;
    trace_state();
    trace_begin("serve");
    trace_number(",\"id\":", id);
    trace_number(",\"index\":", raft_last_applied(trace.raft));
    trace_end_and_flush();
}

static inline void trace_serve_write(raft_index index, raft_term term) {
    if (trace.raft == NULL) return;
    trace_state();
    trace_begin("serve");
    trace_number(",\"index\":", index);
    trace_number(",\"term\":", term);
    trace_end_and_flush();
}

#endif
