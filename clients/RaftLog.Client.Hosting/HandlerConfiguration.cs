using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Options;

namespace RaftLog.Client.Hosting;

/// <summary>
/// Reads the options of handlers from configuration. Unlike the configuration binder, it rejects unknown keys and
/// values that it cannot parse, and needs no reflection.
/// </summary>
public static class HandlerConfiguration
{
    /// <summary>Sets the options that a section names, and keeps the others.</summary>
    /// <param name="options">The options of a handler.</param>
    /// <param name="section">
    /// Its keys are the options' properties, without serializers, callbacks and retry rules.
    /// </param>
    /// <exception cref="OptionsValidationException">The section is missing, or has invalid keys or values.</exception>
    public static void ReadFrom<TKey, TValue>(this HandlerOptions<TKey, TValue> options, IConfigurationSection section)
    {
        ArgumentNullException.ThrowIfNull(options);
        ArgumentNullException.ThrowIfNull(section);
        new HandlerOptionsReader<TKey, TValue>(section).Read(options);
    }

    /// <inheritdoc cref="ReadFrom{TKey,TValue}(HandlerOptions{TKey,TValue}, IConfigurationSection)"/>
    public static void ReadFrom<TKey, TValue>(
        this ShareConsumerOptions<TKey, TValue> options,
        IConfigurationSection section
    )
    {
        ArgumentNullException.ThrowIfNull(options);
        ArgumentNullException.ThrowIfNull(section);
        new HandlerOptionsReader<TKey, TValue>(section).Read(options);
    }
}
