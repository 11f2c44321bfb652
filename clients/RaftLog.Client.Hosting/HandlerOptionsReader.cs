using System.Globalization;
using Microsoft.Extensions.Configuration;
using RaftLog.Client.Reading;

namespace RaftLog.Client.Hosting;

/// <summary>Reads the options of a handler from a configuration section.</summary>
internal sealed class HandlerOptionsReader<TKey, TValue>(IConfigurationSection section) : SectionReader
{
    private const string Topics = nameof(HandlerOptions<,>.Topics);
    private const string Processing = nameof(HandlerOptions<,>.Processing);
    private const string RetryTopics = nameof(HandlerOptions<,>.RetryTopics);

    private readonly Dictionary<string, Action<HandlerOptions<TKey, TValue>, string>> _handlerKeys = new(
        StringComparer.OrdinalIgnoreCase
    )
    {
        [nameof(HandlerOptions<,>.GroupId)] = static (o, text) => o.GroupId = text,
        [nameof(HandlerOptions<,>.TopicPattern)] = static (o, text) => o.TopicPattern = text,
        [nameof(HandlerOptions<,>.TopicPatternRefreshInterval)] = static (o, text) =>
            o.TopicPatternRefreshInterval = Duration(text),
        [nameof(HandlerOptions<,>.InstanceId)] = static (o, text) => o.InstanceId = text,
        [nameof(HandlerOptions<,>.StartAt)] = static (o, text) =>
            o.StartAt = (Position)new PositionConverter().ConvertFrom(null, null, text),
        [nameof(HandlerOptions<,>.Isolation)] = static (o, text) =>
            o.Isolation = ParseEnum<Isolation>(text, "isolation level"),
        [nameof(HandlerOptions<,>.AttemptsMax)] = static (o, text) => o.AttemptsMax = ParseInt32(text),
        [nameof(HandlerOptions<,>.RetryBackoff)] = static (o, text) => o.RetryBackoff = Duration(text),
        [nameof(HandlerOptions<,>.RetryBackoffMax)] = static (o, text) => o.RetryBackoffMax = Duration(text),
        [nameof(HandlerOptions<,>.DeadLetterTopic)] = static (o, text) => o.DeadLetterTopic = text,
        [nameof(HandlerOptions<,>.UnreadableMax)] = static (o, text) => o.UnreadableMax = ParseInt32(text),
        [nameof(HandlerOptions<,>.StuckAfter)] = static (o, text) => o.StuckAfter = Duration(text),
        [nameof(HandlerOptions<,>.SessionTimeout)] = static (o, text) => o.SessionTimeout = Duration(text),
    };

    private readonly Dictionary<string, Action<ProcessingOptions, string>> _processingKeys = new(
        StringComparer.OrdinalIgnoreCase
    )
    {
        [nameof(ProcessingOptions.Ordering)] = static (o, text) => o.Ordering = ParseEnum<Ordering>(text, "ordering"),
        [nameof(ProcessingOptions.MaxConcurrency)] = static (o, text) => o.MaxConcurrency = ParseInt32(text),
        [nameof(ProcessingOptions.DrainTimeout)] = static (o, text) => o.DrainTimeout = Duration(text),
    };

    private readonly Dictionary<string, Action<ShareConsumerOptions<TKey, TValue>, string>> _queueKeys = new(
        StringComparer.OrdinalIgnoreCase
    )
    {
        [nameof(ShareConsumerOptions<,>.GroupId)] = static (o, text) => o.GroupId = text,
        [nameof(ShareConsumerOptions<,>.MaxConcurrency)] = static (o, text) => o.MaxConcurrency = ParseInt32(text),
        [nameof(ShareConsumerOptions<,>.Prefetch)] = static (o, text) => o.Prefetch = ParseInt32(text),
        [nameof(ShareConsumerOptions<,>.ProcessingTimeMax)] = static (o, text) => o.ProcessingTimeMax = Duration(text),
    };

    private readonly Dictionary<string, Action<RetryTopicDraft, string>> _retryKeys = new(
        StringComparer.OrdinalIgnoreCase
    )
    {
        [nameof(RetryTopic.Topic)] = static (o, text) => o.Topic = text,
        [nameof(RetryTopic.Delay)] = static (o, text) => o.Delay = Duration(text),
    };

    internal void Read(HandlerOptions<TKey, TValue> options)
    {
        foreach (var child in Children())
        {
            if (Is(child, Topics))
                options.Topics = ReadTopics(child);
            else if (Is(child, RetryTopics))
                options.RetryTopics = ReadRetryTopics(child);
            else if (Is(child, Processing) && HasNoValue(child, nameof(ProcessingOptions.MaxConcurrency)))
                ReadAll(child, options.Processing, _processingKeys);
            else if (!Is(child, Processing))
                ReadOne(child, options, _handlerKeys, [Topics, Processing, RetryTopics]);
        }

        ThrowIfInvalid(section, options);
    }

    internal void Read(ShareConsumerOptions<TKey, TValue> options)
    {
        foreach (var child in Children())
        {
            if (Is(child, Topics))
                options.Topics = ReadTopics(child);
            else
                ReadOne(child, options, _queueKeys, [Topics]);
        }

        ThrowIfInvalid(section, options);
    }

    private static int ParseInt32(string text) =>
        int.TryParse(text, NumberStyles.Integer, CultureInfo.InvariantCulture, out var value)
            ? value
            : throw new FormatException($"'{text}' is not an integer of at most {int.MaxValue}.");

    private List<IConfigurationSection> Children()
    {
        List<IConfigurationSection> children = [.. section.GetChildren()];
        if (children.Count == 0)
            Errors.Add($"{section.Path}: the configuration has no such section. Add it with a GroupId and {Topics}.");
        return children;
    }

    private bool HasNoValue(IConfigurationSection part, string example)
    {
        if (!string.IsNullOrEmpty(part.Value))
            Errors.Add($"{part.Path}: a plain value is not valid here. Write keys such as {part.Path}:{example}.");
        return string.IsNullOrEmpty(part.Value);
    }

    /// <summary>A topic name has no commas or spaces, so an environment variable can list several.</summary>
    private string[] ReadTopics(IConfigurationSection key) =>
        string.IsNullOrEmpty(key.Value) && !key.GetChildren().Any()
            ? []
            : ReadList(key, "orders,refunds")?.Split(',', StringSplitOptions.TrimEntries) ?? [];

    private List<RetryTopic> ReadRetryTopics(IConfigurationSection list)
    {
        const string Example = """[{ "Topic": "orders.retry", "Delay": "00:05:00" }]""";
        List<RetryTopic> topics = [];
        if (!IsList(list))
        {
            Errors.Add($"{list.Path}: must be a list. Write {Example}.");
            return topics;
        }

        foreach (var item in list.GetChildren())
        {
            var (draft, errors) = (new RetryTopicDraft(), Errors.Count);
            ReadAll(item, draft, _retryKeys);
            if (draft is { Topic: { } topic, Delay: { } delay })
                topics.Add(new RetryTopic(topic, delay));
            else if (Errors.Count == errors)
                Errors.Add($"{item.Path}: needs a Topic and a Delay. Write {Example}.");
        }

        return topics;
    }

    private sealed class RetryTopicDraft
    {
        internal string? Topic { get; set; }

        internal TimeSpan? Delay { get; set; }
    }
}
