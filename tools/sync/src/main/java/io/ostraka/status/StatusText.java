package io.ostraka.status;

import io.ostraka.status.ClusterStatus.Host;
import io.ostraka.status.ClusterStatus.Member;
import io.ostraka.status.ClusterStatus.Move;
import io.ostraka.status.ClusterStatus.Problem;
import io.ostraka.status.ClusterStatus.ReplicaSet;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;

/** Formats a status as tables for a terminal. */
@NullMarked
final class StatusText {
    private static final Pattern UNPRINTABLE = Pattern.compile("[\\p{Cc}\\p{Cf}\\p{Zl}\\p{Zp}]");

    private StatusText() {}

    static String of(ClusterStatus status) {
        StringBuilder text = new StringBuilder();
        appendTable(text, List.of("HOST", "STATE", "VERSION", "LOCALITY", "ZONES", "KEYS"), hostRows(status));
        List<List<String>> localities = new ArrayList<>();
        for (ClusterStatus.Locality locality : status.localities()) {
            localities.add(List.of(locality.name(), locality.ifLost(), String.join(",", locality.replicaSets())));
        }
        appendTable(text, List.of("LOCALITY", "IF LOST", "AFFECTED"), localities);
        appendTable(text, List.of("REPLICA SET", "MEMBER", "STATE", "VERSION", "LAG"), memberRows(status));
        List<List<String>> moves = new ArrayList<>();
        for (Move move : status.moves()) {
            moves.add(List.of(move.kind(), move.subject(), move.description(), move.waitingFor()));
        }
        appendTable(text, List.of("MOVE", "OF", "DESCRIPTION", "WAITING FOR"), moves);
        if (!status.hosts().isEmpty()
                && status.hosts().stream().allMatch(host -> Boolean.TRUE.equals(host.sameKeys()))) {
            boolean rotating =
                    Integer.valueOf(2).equals(status.hosts().getFirst().keys());
            text.append(rotating ? "Every host has the same two keys.\n" : "Every host has the same key.\n");
        }
        int count = status.problems().size();
        text.append(count == 0 ? "No problems." : count == 1 ? "1 problem:" : count + " problems:");
        for (Problem problem : status.problems()) {
            text.append("\n- ").append(printable(problem.title() + " (" + problem.code() + ")"));
            text.append("\n  ").append(printable(problem.detail()));
            problem.command().lines().forEach(line -> text.append("\n    ").append(printable(line)));
        }
        return text.toString();
    }

    /** Escapes the characters with which a name could start a line or control the terminal. */
    static String printable(String text) {
        return UNPRINTABLE
                .matcher(text)
                .replaceAll(found -> Matcher.quoteReplacement(
                        String.format(Locale.ROOT, "\\u%04x", found.group().codePointAt(0))));
    }

    private static List<List<String>> hostRows(ClusterStatus status) {
        List<List<String>> rows = new ArrayList<>();
        for (Host host : status.hosts()) {
            String keys = host.keys() == null
                    ? ""
                    : host.keys() + (Boolean.FALSE.equals(host.sameKeys()) ? " (different)" : "");
            rows.add(List.of(
                    host.host(), host.state(), host.version(), host.locality(), String.join(",", host.zones()), keys));
        }
        return rows;
    }

    private static List<List<String>> memberRows(ClusterStatus status) {
        List<List<String>> rows = new ArrayList<>();
        for (ReplicaSet set : status.replicaSets()) {
            for (Member member : set.members()) {
                String lag = member.lagSeconds() == 0 ? "" : member.lagSeconds() + " s";
                String state = member.state() + (member.votes() ? "" : " (no vote)");
                rows.add(List.of(set.name(), member.address(), state, member.version(), lag));
            }
        }
        return rows;
    }

    static void appendTable(StringBuilder text, List<String> header, List<List<String>> rows) {
        if (rows.isEmpty()) {
            return;
        }
        List<List<String>> lines = new ArrayList<>(List.of(header));
        for (List<String> row : rows) {
            lines.add(row.stream()
                    .map(cell -> cell.isEmpty() ? "-" : printable(cell))
                    .toList());
        }
        int[] widths = new int[header.size()];
        for (List<String> line : lines) {
            for (int i = 0; i < widths.length; i++) {
                widths[i] = Math.max(widths[i], line.get(i).length());
            }
        }
        for (List<String> line : lines) {
            for (int i = 0; i < widths.length - 1; i++) {
                text.append(line.get(i)).repeat(' ', widths[i] - line.get(i).length() + 2);
            }
            text.append(line.getLast()).append('\n');
        }
        text.append('\n');
    }
}
