using System.Text.RegularExpressions;
using RaftLog.Client.SchemaRegistry;

namespace RaftLog.Cli.Schemas;

/// <summary>A verb that sends a schema file for a subject.</summary>
internal abstract partial class SchemaFileVerb : Verb
{
    private readonly Argument<string> _subject = Registry.SubjectArgument();
    private readonly Argument<string> _file = Values.NameArgument("file", "The schema file.");
    private readonly Option<SchemaFormat> _type = Values.Choice<SchemaFormat>(
        "--type",
        "The schema's format. Default: by the file's extension, .avsc, .json or .proto."
    );
    private readonly Option<SchemaReference[]> _references = Values.Repeatable(
        "--reference",
        "NAME=SUBJECT:VERSION",
        "A registered schema that the file imports under this name. Can be repeated.",
        ParseReference
    );

    protected SchemaFileVerb(string name, string description, params string[] examples)
        : base(name, description, examples)
    {
        Add(_subject);
        Add(_file);
        Add(_type);
        Add(_references);
    }

    internal sealed override async Task RunAsync(Invocation run)
    {
        using var registry = await Registry.OpenAsync(run);
        var path = run.CliEnvironment.FullPath(run.Get(_file));
        var text = UserFile.ReadText("the schema", path);
        var format = run.Has(_type)
            ? run.Get(_type)
            : Path.GetExtension(path).ToUpperInvariant() switch
            {
                ".AVSC" or ".AVRO" => SchemaFormat.Avro,
                ".PROTO" => SchemaFormat.Protobuf,
                ".JSON" => AvroRecord().IsMatch(text) && !text.Contains("\"$schema\"", StringComparison.Ordinal)
                    ? SchemaFormat.Avro
                    : SchemaFormat.Json,
                _ => throw run.UsageError(
                    $"The format of {run.Get(_file)} is unknown. Add --type avro, json or protobuf."
                ),
            };
        await RunAsync(run, registry, run.Get(_subject), new(format, text) { References = run.Get(_references) });
    }

    protected static CliException Incompatible(string subject, string why) =>
        new(
            ExitCode.Conflict,
            $"The schema is incompatible with subject {subject}.",
            why,
            SchemaFailures.CompatibilityAdvice
        );

    protected abstract Task RunAsync(Invocation run, Registry registry, string subject, SchemaDefinition schema);

    private static SchemaReference ParseReference(string text) =>
        text.Split('=', 2) is [{ Length: > 0 } name, var target] && target.LastIndexOf(':') is > 0 and var colon
            ? new(name, target[..colon], (int)Values.ParseNumber(target[(colon + 1)..], 1, int.MaxValue))
            : throw new FormatException("a name, a subject and a version, such as money.proto=money:1");

    [GeneratedRegex("\"type\"\\s*:\\s*\"record\"")]
    private static partial Regex AvroRecord();
}
