using System.IO.Enumeration;
using System.Text.Json.Nodes;
using RaftLog.Admin.Registries;
using RaftLog.Client.SchemaRegistry;
using RaftLog.Coordination.Schemas;

namespace RaftLog.Cli.Schemas;

/// <summary><c>raftlog schema import</c></summary>
internal sealed class SchemaImport : Verb
{
    private const int ProblemsShown = 50;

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
    private readonly Option<string[]> _skipSubject = Values.Repeatable(
        "--skip-subject",
        "PATTERN",
        "A subject to leave out; * matches any text. Its ids are still reserved.",
        Values.NotEmpty
    );
    private readonly Option<bool> _skipRuleSets = new("--skip-rule-sets")
    {
        Description =
            "Import schemas and configs without their rule sets. Clients then do not validate, migrate or encrypt by those rules.",
    };

    public SchemaImport()
        : base(
            "import",
            "Copy all schemas from another registry, and keep their ids and versions.\nNothing is changed unless everything can be copied. Run it again to copy the schemas that were added since.",
            "raftlog schema import http://old-registry:8081 --dry-run"
        )
    {
        Add(_source);
        Add(_user);
        Add(_passwordFile);
        Add(_ca);
        Add(_skipSubject);
        Add(_skipRuleSets);
    }

    internal override async Task RunAsync(Invocation run)
    {
        using var target = await Registry.OpenAsync(run);
        using var source = OpenSource(run);
        var skipped = run.Get(_skipSubject) ?? [];
        var contents = await RegistryContents.ReadAsync(
            source,
            subject =>
                skipped.Any(pattern => FileSystemName.MatchesSimpleExpression(pattern, subject, ignoreCase: false)),
            []
        );
        var plan = new ImportPlan(
            contents,
            await RegistryContents.ReadAsync(target, static _ => false, contents.Subjects)
        );
        await CheckAsync(run, plan);
        var (versions, subjects) = (
            plan.Source.Versions.Count,
            plan.Source.Versions.DistinctBy(static each => each.Subject).Count()
        );
        var what =
            $"{DisplayFormat.Count(versions, "version")} of {DisplayFormat.Count(subjects, "subject")} from {source.Url} to {target.Url}";
        await run.ApplyAsync(
            "SchemaImport",
            new PlannedChange(
                $"import {what}",
                $"Imported {what}.",
                new Row { { "subjects", subjects }, { "versions", versions } },
                () => ApplyAsync(run, plan, target)
            )
        );
    }

    private static async Task ApplyAsync(Invocation run, ImportPlan plan, Registry target)
    {
        List<ImportStep> done = [];
        ImportStep? current = null;
        try
        {
            foreach (var step in plan.Steps())
            {
                current = step;
                await target.SendAsync(step.Method, step.Path, step.Body);
                done.Add(step);
                if (done.Count == 1)
                    await ReserveIdsAsync(run, target, plan.Source.HighestId);
            }
        }
        catch (Exception e) when (e is SchemaRegistryException or OperationCanceledException)
        {
            // A request without a response may have taken effect.
            if (current is not null && e is not SchemaRegistryException { Status: >= 400 and < 500 })
                done.Add(current);
            var outcome =
                done.Count > 0 && await UndoAsync(plan.UndoSteps(done), target) is { } problem
                    ? $"The import could not be undone ({problem}). The registry stays in IMPORT mode until an import succeeds."
                    : "The import was undone.";
            if (e is not SchemaRegistryException failure)
            {
                run.Terminal.WriteInfo(outcome);
                throw;
            }

            throw new CliException(
                SchemaFailures.Translate(failure).ExitCode,
                $"The import failed. {outcome}",
                $"{current?.Item}: {e.Message}",
                "Fix the cause, and import again."
            );
        }
    }

    private static async Task ReserveIdsAsync(Invocation run, Registry target, int highestId)
    {
        var reserved = SchemaDecisions.LastIdToReserve(highestId);
        try
        {
            await target.SendAsync(HttpMethod.Put, "schemas/max-id", new JsonObject { ["id"] = reserved });
        }
        catch (SchemaRegistryException e) when (e.Status is 404 or 405)
        {
            run.Terminal.WriteInfo(
                "The target cannot reserve ids, so new schemas may get the ids of skipped, deleted or later schemas. If it is RaftLog, upgrade all brokers, and import again."
            );
        }
    }

    /// <summary>
    /// Stops at the first failure and returns it, so that a partial copy stays in IMPORT mode. Ignores Ctrl-C.
    /// </summary>
    private static async Task<string?> UndoAsync(IEnumerable<ImportStep> steps, Registry target)
    {
        foreach (var step in steps)
        {
            try
            {
                await target.Client.Transport.SendAsync(
                    step.Method,
                    step.Path,
                    step.Body,
                    static _ => true,
                    CancellationToken.None
                );
            }
            catch (SchemaRegistryException e) when (e.Status != 404)
            {
                return $"{step.Item}: {e.Message}";
            }
            catch (SchemaRegistryException)
            {
                // An item that is missing needs no removal.
            }
        }

        return null;
    }

    private async Task CheckAsync(Invocation run, ImportPlan plan)
    {
        if (run.Get(_skipRuleSets) && plan.RemoveRuleSets() is > 0 and var removed)
            run.Terminal.WriteInfo($"Leaving out {DisplayFormat.Count(removed, "rule set")}.");
        if (await plan.CheckAsync(run.Token) is [_, ..] problems)
            throw new CliException(
                ExitCode.Failed,
                $"Nothing was imported, because {DisplayFormat.Count(problems.Count, "item")} cannot be copied.",
                string.Join('\n', problems.Take(ProblemsShown)),
                "Fix the cause, or leave the items out with --skip-subject or --skip-rule-sets."
            );
        foreach (var config in plan.DroppedConfigs)
            run.Terminal.WriteInfo($"Leaving out the config {config}, which RaftLog does not have.");
        foreach (var (key, archive) in plan.Imported.Archived)
            run.Terminal.WriteInfo(
                $"The target's subject {key.Subject} has diverged, and keeps its own versions. The source's version {key.Version} with id {archive.Version} is archived in subject {archive.Subject}."
            );
        foreach (var version in plan.Imported.KeptDeleted)
            run.Terminal.WriteInfo($"{version} is soft-deleted in the target, and stays deleted.");
        foreach (var change in plan.ReplacedConfigs)
            run.Terminal.WriteInfo(change);
        foreach (var item in plan.Leftovers)
            run.Terminal.WriteInfo($"{item} is not in the source, and stays in the target.");
        foreach (var part in plan.Source.Unread)
            run.Terminal.WriteInfo($"The source does not let this client read its {part}.");
        if (plan.Mode != SubjectSettings.ReadWrite)
            run.Terminal.WriteInfo(
                $"After the import, the registry is in {plan.Mode} mode. To accept new schemas, run: raftlog schema config --mode READWRITE"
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
