using System.Data;
using Microsoft.Extensions.Configuration;

namespace RaftLog.Client.EntityFrameworkCore;

/// <summary>The options of an inbox.</summary>
public sealed class InboxOptions
{
    /// <summary>
    /// The time for which a handled record is recognized as a repeat. Keep it above the retention of the topics.
    /// Defaults to 14 days.
    /// </summary>
    public TimeSpan Retention { get; set; } = TimeSpan.FromDays(14);

    /// <summary>
    /// The isolation level of the handlers' transactions. The default is the provider's, but read committed for MySQL.
    /// With repeatable read, the inbox's own query would hide all later commits from the handler.
    /// </summary>
    public IsolationLevel IsolationLevel { get; set; } = IsolationLevel.Unspecified;

    /// <summary>
    /// True to save a handler's changes with <c>SaveChanges</c>, and false for <c>SaveChangesAsync</c>. By default, the
    /// inbox uses the first only if the context overrides nothing but that method.
    /// </summary>
    public bool? SavesSynchronously { get; set; }

    /// <inheritdoc cref="OutboxOptions.ReadFrom"/>
    public void ReadFrom(IConfigurationSection section) => new DatabaseOptionsReader(section).Read(this);

    /// <exception cref="ArgumentException">An option is invalid.</exception>
    internal void Check() => ArgumentOutOfRangeException.ThrowIfLessThanOrEqual(Retention, TimeSpan.Zero);
}
