namespace RaftLog.Cli;

/// <summary>Applies the changes of all commands, so that confirmation and <c>--dry-run</c> work consistently.</summary>
internal static class ChangeRunner
{
    /// <exception cref="CliException">The user declined, or there is no terminal for the prompt.</exception>
    internal static async Task ConfirmAsync(Invocation run, IReadOnlyList<PlannedChange> changes, string? cluster)
    {
        if (!run.CliEnvironment.IsStdinTerminal)
        {
            var others = changes.Count > 1 ? $", and {DisplayFormat.Count(changes.Count - 1, "more change")}" : "";
            throw new CliException(
                ExitCode.UsageError,
                "Nothing was changed.",
                $"This would {changes[0].Plan}{others}. Confirmation is required, but stdin is not a terminal.",
                "Add --yes to confirm, or --dry-run to preview."
            );
        }

        foreach (var change in changes)
            run.Terminal.WriteLines([$"This will {change.Plan}.", .. Table.FormatNested(change.Row, isWide: false)]);
        if (!await run.Terminal.ConfirmAsync(cluster is null ? "Continue?" : $"Continue on {cluster}?", run.Token))
            throw new CliException(
                ExitCode.Failed,
                "Nothing was changed.",
                "The change was not confirmed.",
                "Answer y, or add --yes."
            );
    }

    internal static async Task ApplyAsync(Invocation run, string kind, IReadOnlyList<PlannedChange> changes)
    {
        var failures = new List<CliException>();
        run.Output.Begin(kind);
        foreach (var change in changes)
        {
            if (run.IsDryRun)
            {
                change.Row.Add("status", "planned");
                run.Output.AddWithMessage(change.Row, $"Would {change.Plan}.");
            }
            else if (change.NeedsEarlier && failures.Count > 0)
            {
                change.Row.Add("status", "skipped");
                run.Output.AddWithMessage(change.Row, $"Did not {change.Plan}, because an earlier change failed.");
            }
            else if (await TryApplyAsync(change) is { } failure)
            {
                change.Row.Add("status", "failed");
                change.Row.Add("error", run.WithConnectionFlags(failure).ToRow());
                run.Output.AddWithMessage(change.Row, message: null);
                failures.Add(failure);
            }
            else
            {
                change.Row.Add("status", "done");
                run.Output.AddWithMessage(change.Row, change.OtherOutcome?.Invoke() ?? change.SuccessMessage);
            }
        }

        if (failures.Count == 0)
            return;
        if (changes.Count == 1)
            throw failures[0];
        foreach (var failure in failures)
            run.Terminal.WriteError(run.WithConnectionFlags(failure));
        var allFailedAlike =
            failures.Count == changes.Count && failures.TrueForAll(failure => failure.ExitCode == failures[0].ExitCode);
        throw new CliException(
            allFailedAlike ? failures[0].ExitCode : ExitCode.Failed,
            $"{failures.Count} of {changes.Count} changes failed.",
            "See the errors above.",
            "Retry only the failed changes."
        );
    }

    private static async Task<CliException?> TryApplyAsync(PlannedChange change)
    {
        try
        {
            await change.Apply();
            return null;
        }
        catch (Exception e) when (Failures.Translate(e) is { } failure)
        {
            return failure;
        }
    }
}
