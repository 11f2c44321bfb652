namespace RaftLog.Cli;

/// <summary>Points from the commands and options of rpk, kcat and Kafka's tools to their equivalents.</summary>
internal static class ForeignSyntax
{
    /// <summary>
    /// Returns a sentence about a word that the command does not accept; null for an unrecognized word.
    /// </summary>
    internal static string? FindHint(Command command, string word)
    {
        var path = CliRootCommand.PathOf(command);
        if (FindEquivalent(command.Name is "consume" or "produce" ? $"raftlog {command.Name}" : path, word) is { } form)
            return $"Use {form}.";
        var name = word.TrimStart('-');
        if (command.Subcommands.Any(verb => verb.Name == name))
            return $"Use {path} {name}.";
        return command.Arguments.Any(argument => argument.Name == name || (argument.Name, name) is ("topic", "t"))
            ? $"Pass the value as an argument: {HelpText.UsageOf(command)}"
            : null;
    }

    private static string? FindEquivalent(string path, string word) =>
        (path, word) switch
        {
            ("raftlog", "-C" or "-G") => "raftlog consume TOPIC",
            ("raftlog", "-P") => "raftlog produce TOPIC",
            ("raftlog", "-L") => "raftlog cluster status, or raftlog topic describe TOPIC",
            ("raftlog", "consumer-groups") => "raftlog group",
            ("raftlog", "config" or "configs") => "raftlog cluster config, or raftlog topic config",
            ("raftlog", "security") => "raftlog user, or raftlog acl",
            ("raftlog topic", "alter-config" or "alter" or "--alter") => "raftlog topic config set TOPIC NAME=VALUE",
            ("raftlog topic", "add-partitions") => "raftlog topic partitions TOPIC --total N",
            ("raftlog topic", "trim-prefix" or "delete-records") => "raftlog topic trim TOPIC --before POSITION",
            ("raftlog group", "reset" or "reset-offsets" or "--reset-offsets") =>
                "raftlog group seek GROUP --to POSITION",
            ("raftlog group", "copy") => "raftlog group seek TARGET --to-group SOURCE",
            ("raftlog group", "offset-delete" or "--delete-offsets") => "raftlog group delete GROUP --topic TOPIC",
            ("raftlog queue", "delete" or "seek" or "config") => $"raftlog group {word}, which also accepts a queue",
            ("raftlog group seek", "--to-earliest" or "--to-latest" or "--to-offset" or "--to-datetime") =>
                "--to with start, end, @OFFSET or a time",
            ("raftlog group seek", "--shift-by") => "--by N",
            ("raftlog cluster", "metadata" or "describe") => "raftlog cluster status",
            ("raftlog cluster", "brokers" or "logdirs") or ("raftlog broker", "list") => "raftlog cluster nodes",
            ("raftlog cluster", "partitions") => "raftlog partition",
            ("raftlog cluster node" or "raftlog broker", "decommission") => "raftlog cluster node drain BROKER",
            ("raftlog broker config", "get" or "set" or "unset") => $"raftlog cluster config {word} --broker N",
            ("raftlog consume", "--offset") => "--from and --until for offsets, such as --from @42 or --until end",
            ("raftlog consume", "-e") => "--until end",
            ("raftlog consume", "-c") => "--count N",
            ("raftlog consume", "-G") => "--group GROUP",
            ("raftlog consume", "-J") => "-o jsonl",
            ("raftlog consume", "--include" or "--whitelist") => "--regex PATTERN",
            ("raftlog consume", "--isolation-level") => "--isolation",
            ("raftlog consume", "--timeout-ms") => "--until end, or --timeout DURATION",
            (
                "raftlog consume"
                    or "raftlog produce",
                "-K"
                    or "-D"
                    or "--delimiter"
                    or "--property"
                    or "--formatter-property"
                    or "--reader-property"
            ) => @"a template, such as -f '%k:%v\n'",
            ("raftlog produce", "-l") => "--file FILE",
            (_, "--consumer-property" or "--producer-property" or "--command-property" or "--acks") => "-X NAME=VALUE",
            (_, "--command-config" or "--consumer.config" or "--producer.config" or "-F") =>
                "--tls-ca, --sasl-user and -X, or a saved --profile",
            (_, "--execute") => "--yes",
            _ => null,
        };
}
