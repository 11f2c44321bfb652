namespace RaftLog.Exchange.Transactions;

/// <summary>Consumer processes on one topic that must all print the same records.</summary>
internal sealed class FollowerSet(IEnumerable<Follower> followers, string topic) : IDisposable
{
    private readonly List<ExpectedOutput> _programs =
    [
        .. followers.Select(follower => new ExpectedOutput(follower.Name, [.. follower.Command, topic])),
    ];

    /// <summary>Asserts that each consumer prints exactly these lines next.</summary>
    internal async Task ExpectAsync(IEnumerable<Line> lines)
    {
        foreach (var line in lines)
        {
            foreach (var program in _programs)
                await program.ExpectAsync($"{line}");
        }
    }

    internal async Task ExpectSilenceAsync(TimeSpan time)
    {
        Task any = Task.WhenAny(_programs.Select(static program => program.NextLine));
        await any.WaitAsync(time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        foreach (var program in _programs.Where(static program => program.NextLine.IsCompleted))
            await program.ExpectAsync("waiting");
    }

    public void Dispose() => _programs.ForEach(static program => program.Dispose());
}
