using RaftLog.Client.SchemaRegistry;
using RaftLog.Schemas;

namespace RaftLog.Cli.Schemas;

/// <summary>The options of <c>raftlog produce</c> that encode JSON keys or values with a registered schema.</summary>
internal sealed class EncodingOptions
{
    private readonly string _part;
    private readonly Option<string?> _subject;
    private readonly Option<int?> _version;
    private readonly Option<string?> _message;

    internal EncodingOptions(Command verb, bool isKey)
    {
        var prefix = isKey ? "--key-" : "--";
        _part = isKey ? "key" : "value";
        verb.Add(
            _subject = Values.Text(
                prefix + "subject",
                "SUBJECT",
                $"Read each {_part} as JSON, and encode it with this subject's schema."
            )
        );
        verb.Add(
            _version = Values.Number(
                prefix + "schema-version",
                $"The version of {_subject.Name}. Default: the latest.",
                1,
                int.MaxValue
            )
        );
        verb.Add(
            _message = Values.Text(
                prefix + "message",
                "NAME",
                $"The Protobuf message of {_subject.Name}. Default: the first in the file."
            )
        );
    }

    /// <summary>Returns the bytes to write for the key or value of an input line. It passes null through.</summary>
    /// <param name="given">The key or value.</param>
    /// <param name="decoded">Its decoded form, which only an exported record has.</param>
    /// <param name="line">The line number, for errors.</param>
    internal delegate byte[]? Encoder(byte[]? given, byte[]? decoded, long? line);

    /// <param name="run">The current invocation.</param>
    /// <param name="isCsvRow">True if the data is a row of CSV, whose fields are all strings.</param>
    internal async Task<Encoder> CreateEncoderAsync(Invocation run, bool isCsvRow = false)
    {
        if (run.Get(_subject) is not { } subject)
            return run.Has(_version) || run.Has(_message)
                ? throw run.UsageError($"{_version.Name} and {_message.Name} require {_subject.Name}.")
                : CreatePassThrough(run);
        using var registry = await Registry.OpenAsync(run);
        var encode = await new RecordTranscoder(registry.TryGetAsync).CreateEncoderAsync(
            subject,
            run.Get(_version),
            run.Get(_message)
        )
            ?? throw new SchemaRegistryException(
                404,
                $"There is no {(run.Has(_version) ? $"version {run.Get(_version)} of " : "")}subject {subject}."
            );
        return (given, decoded, line) =>
        {
            try
            {
                return given is null ? null : encode(decoded ?? given);
            }
            catch (SchemaException e)
            {
                throw new CliException(
                    ExitCode.Failed,
                    $"The {_part}{(line is null ? "" : $" in line {line}")} does not match subject {subject}.",
                    e.Message + ".",
                    (isCsvRow ? "Every CSV field is a string; use JSON lines for a schema with other types. " : "")
                        + $"Fix the input, and send the records that were not written. To see the schema: raftlog schema get {Phrases.ShellArgument(subject)}"
                );
            }
        };
    }

    private Encoder CreatePassThrough(Invocation run)
    {
        var hasNoted = false;
        return (given, decoded, _) =>
        {
            if (decoded is not null && !hasNoted)
                run.Terminal.WriteInfo(
                    $"Writing each {_part}'s stored bytes. To write an edited {_part}Decoded instead, pass {_subject.Name}."
                );
            hasNoted |= decoded is not null;
            return given;
        };
    }
}
