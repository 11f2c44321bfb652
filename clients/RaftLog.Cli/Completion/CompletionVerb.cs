namespace RaftLog.Cli.Completion;

/// <summary>
/// <c>raftlog completion bash</c> and the other shells. The scripts delegate to <see cref="Suggest"/>, so they never
/// need to be regenerated.
/// </summary>
/// <param name="shell">The shell's name, which also names its embedded script.</param>
/// <param name="example">The command that installs the script.</param>
internal sealed class CompletionVerb(string shell, string example)
    : Verb(shell, $"Print the completion script for {shell}.", example)
{
    internal static Command ForAllShells() =>
        new("completion", "Set up shell completion for commands, topics and groups.")
        {
            new CompletionVerb("bash", "raftlog completion bash > ~/.local/share/bash-completion/completions/raftlog"),
            new CompletionVerb("zsh", "raftlog completion zsh > \"${fpath[1]}/_raftlog\""),
            new CompletionVerb("fish", "raftlog completion fish > ~/.config/fish/completions/raftlog.fish"),
            new CompletionVerb("pwsh", "raftlog completion pwsh >> $PROFILE"),
        };

    internal override async Task RunAsync(Invocation run)
    {
        // The stream is not null: the assembly embeds a script for every shell.
        using var script = new StreamReader(
            typeof(CompletionVerb).Assembly.GetManifestResourceStream($"completion.{Name}")!
        );
        var text = (await script.ReadToEndAsync(run.Token)).ReplaceLineEndings("\n");
        run.Output.ItemWithMessage(
            "CompletionScript",
            new Row { { "shell", Name }, { "script", text } },
            text.TrimEnd().Split('\n')
        );
    }
}
