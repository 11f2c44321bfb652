using RaftLog.Client.Consuming;

namespace RaftLog.Cli.Topics;

/// <summary>A command's topics: names, or with <c>--regex</c> patterns that match whole names.</summary>
internal sealed class TopicSelection(string description, bool isOptional = false)
{
    internal Argument<string[]> Topics { get; } = Values.NamesArgument("topic", description, isOptional);

    internal Option<bool> Regex { get; } =
        new("--regex", "-r")
        {
            Description = "Treat each TOPIC as a regular expression for whole names, such as 'orders-.*'.",
        };

    /// <summary>Describes the selected topics. A pattern never selects an internal topic.</summary>
    /// <exception cref="CliException">No topic matches the patterns.</exception>
    /// <exception cref="RaftLogException">A named topic does not exist.</exception>
    internal async Task<List<TopicDescription>> DescribeAsync(Invocation run)
    {
        var words = run.Get(Topics) ?? [];
        var patterns = run.Get(Regex) ? Array.ConvertAll(words, word => Parse(run, word)) : [];
        if (!run.Get(Regex) && Array.Exists(words, static word => word.StartsWith('^') || word.Contains('*')))
            throw run.UsageError(
                "A topic name cannot be a pattern. For a regular expression such as 'orders-.*', add --regex."
            );
        var admin = await run.ConnectAdminAsync();
        if (!run.Get(Regex) && words.Length > 0)
            return [.. await Task.WhenAll(words.Distinct().Select(name => admin.DescribeTopicAsync(name, run.Token)))];
        var topics = await admin
            .DescribeTopicsAsync(run.Token)
            .Where(topic =>
                !topic.IsInternal
                && (words.Length == 0 || Array.Exists(patterns, pattern => pattern.IsMatch(topic.Name)))
            )
            .ToListAsync(run.Token);
        return topics.Count > 0 || words.Length == 0
            ? topics
            : throw new CliException(
                ExitCode.NotFound,
                $"No topic matches {string.Join(" or ", words)}.",
                "A pattern must match a whole name, as 'orders-.*' does.",
                "List the topics: raftlog topic list"
            );
    }

    internal static TopicPattern ParsePattern(string pattern)
    {
        try
        {
            return new TopicPattern(pattern, Timeout.InfiniteTimeSpan);
        }
        catch (ArgumentException e)
        {
            throw new FormatException(
                $"a regular expression without backreferences and lookarounds, such as 'orders-.*' ({e.InnerException?.Message.TrimEnd('.')})",
                e
            );
        }
    }

    private static TopicPattern Parse(Invocation run, string word)
    {
        try
        {
            return ParsePattern(word);
        }
        catch (FormatException e)
        {
            throw run.UsageError($"TOPIC is '{word}', but must be {e.Message}.");
        }
    }
}
