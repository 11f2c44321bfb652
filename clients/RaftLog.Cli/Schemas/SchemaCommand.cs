namespace RaftLog.Cli.Schemas;

/// <summary><c>raftlog schema</c></summary>
internal sealed class SchemaCommand : Command
{
    public SchemaCommand()
        : base("schema", "Register, check, delete and import the schemas of a schema registry.")
    {
        foreach (
            var verb in (Verb[])
                [
                    new SchemaList(),
                    new SchemaGet(),
                    new SchemaRegister(),
                    new SchemaCheck(),
                    new SchemaConfig(),
                    new SchemaDelete(),
                    new SchemaImport(),
                ]
        )
            Add(verb);
    }

    internal static Argument<string> SubjectArgument() =>
        Values.NameArgument("subject", "The subject. A topic's subjects are TOPIC-key and TOPIC-value.");
}
