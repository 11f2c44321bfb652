using System.Text.RegularExpressions;

namespace RaftLog.Client.Consuming;

/// <summary>
/// A subscription by regular expression. The client matches it in both group protocols, so it does not depend on the
/// broker's dialect.
/// </summary>
internal sealed class TopicPattern
{
    /// <summary>Matching takes linear time, whatever the pattern and the name.</summary>
    private const RegexOptions Syntax = RegexOptions.NonBacktracking | RegexOptions.CultureInvariant;

    private readonly Regex _regex;

    /// <exception cref="ArgumentException">The pattern is invalid.</exception>
    internal TopicPattern(string pattern, TimeSpan refreshInterval)
    {
        (Text, RefreshInterval) = (pattern, refreshInterval);
        try
        {
            // Parse the pattern on its own first. Wrapping it in parentheses would make an invalid pattern such as
            // "a)|(b" valid.
            _regex = new Regex(
                $@"\A(?:{new Regex(pattern, Syntax, Regex.InfiniteMatchTimeout)})\z",
                Syntax,
                Regex.InfiniteMatchTimeout
            );
        }
        catch (Exception e) when (e is ArgumentException or NotSupportedException)
        {
            throw new ArgumentException(
                $"TopicPattern '{pattern}' is invalid: {e.Message} Use a regular expression without lookarounds and backreferences, such as 'orders-.*'.",
                e
            );
        }
    }

    internal string Text { get; }

    internal TimeSpan RefreshInterval { get; }

    internal bool IsMatch(string topic) => _regex.IsMatch(topic);

    /// <summary>The sorted names of the matching topics that are not internal.</summary>
    internal string[] Match(MetadataResponse all) =>
        [
            .. all
                .Topics.Where(static t => !t.IsInternal && t.ErrorCode != ErrorCode.UnknownTopicOrPartition)
                .Select(static t => t.Name)
                .OfType<string>()
                .Where(IsMatch)
                .Order(StringComparer.Ordinal),
        ];
}
