namespace RaftLog.Cli.Completion;

/// <summary><c>raftlog completion bash</c> and its like. The scripts know nothing of the commands: they ask <see cref="Suggest"/>, and never need to be made again.</summary>
/// <param name="shell">The shell's name, and that of its script in this assembly.</param>
/// <param name="example">How to install it.</param>
internal sealed class CompletionVerb(string shell, string example) : Verb(shell, $"Print the script for {shell}.", example)
{
    internal static Command ForAllShells() => new("completion", "Have a shell complete commands, topics and groups.")
    {
        new CompletionVerb("bash", "raftlog completion bash > ~/.local/share/bash-completion/completions/raftlog"),
        new CompletionVerb("zsh", "raftlog completion zsh > \"${fpath[1]}/_raftlog\""),
        new CompletionVerb("fish", "raftlog completion fish > ~/.config/fish/completions/raftlog.fish"),
        new CompletionVerb("pwsh", "raftlog completion pwsh >> $PROFILE"),
    };

    internal override async Task RunAsync(Invocation run)
    {
        using var script = new StreamReader(typeof(CompletionVerb).Assembly.GetManifestResourceStream($"completion.{Name}")!); // the project embeds one for each
        var text = (await script.ReadToEndAsync(run.Token)).ReplaceLineEndings("\n");
        run.Output.Sentence("CompletionScript", new Row { { "shell", Name }, { "script", text } }, text.TrimEnd().Split('\n'));
    }
}
