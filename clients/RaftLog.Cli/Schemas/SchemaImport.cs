using RaftLog.Client.SchemaRegistry;

namespace RaftLog.Cli.Schemas;

/// <summary><c>raftlog schema import</c></summary>
internal sealed class SchemaImport : Verb
{
    private readonly Argument<string> _source = Values.NameArgument(
        "url",
        "The registry to copy from. It is only read."
    );
    private readonly Option<string?> _user = Values.Text(
        "--source-user",
        "NAME",
        "The user or API key for the source registry."
    );
    private readonly Option<string?> _passwordFile = Values.Text(
        "--source-password-file",
        "FILE",
        "A file with the password for the source registry."
    );
    private readonly Option<string?> _ca = Values.Text(
        "--source-tls-ca",
        "FILE",
        "CA certificates (PEM) to trust for the source registry."
    );

    public SchemaImport()
        : base(
            "import",
            "Copy all schemas from another registry, and keep their ids and versions.\nRun it again to copy the schemas that were added since.",
            "raftlog schema import http://old-registry:8081 --dry-run"
        )
    {
        Add(_source);
        Add(_user);
        Add(_passwordFile);
        Add(_ca);
    }

    internal override async Task RunAsync(Invocation run)
    {
        using var target = await Registry.OpenAsync(run);
        using var source = OpenSource(run);
        var copy = await RegistryCopy.ReadAsync(source);
        var what =
            $"{DisplayFormat.Count(copy.Versions, "version")} of {DisplayFormat.Count(copy.Subjects, "subject")} from {source.Url} to {target.Url}";
        await run.ApplyAsync(
            "SchemaImport",
            new Change(
                $"import {what}",
                $"Imported {what}.",
                new Row { { "subjects", copy.Subjects }, { "versions", copy.Versions } },
                () => copy.WriteAsync(target)
            )
        );
    }

    /// <summary>The cluster's credentials are never sent to the source.</summary>
    private Registry OpenSource(Invocation run)
    {
        var url = RegistryTransport.ParseUrl(run.Get(_source))
            ?? throw run.UsageError("The source must be a URL such as http://localhost:8081, without credentials.");
        if (run.Has(_user) != run.Has(_passwordFile))
            throw run.UsageError("--source-user and --source-password-file must be used together.");
        var credentials = new SaslOptions
        {
            Username = run.Get(_user),
            Password = run.Get(_passwordFile) is { } file
                ? UserFile.ReadSecret(_passwordFile.Name, run.CliEnvironment.FullPath(file))
                : null,
            AllowUnencryptedSecrets = run.Connection.Settings.IsEnabled(run.Root.Connection.AllowUnencryptedSecrets),
        };
        return new(
            run,
            new AdminEndpoint(
                url,
                new TlsOptions { CaFile = run.Get(_ca) is { } ca ? run.CliEnvironment.FullPath(ca) : null },
                sasl: null
            ),
            credentials
        );
    }
}
