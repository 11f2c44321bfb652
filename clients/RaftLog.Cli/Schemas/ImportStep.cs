using System.Text.Json.Nodes;
using RaftLog.Admin.Registries;
using RaftLog.Client.SchemaRegistry;

namespace RaftLog.Cli.Schemas;

/// <summary>A request of an import.</summary>
/// <param name="Subject">The subject that it changes; empty for the whole registry.</param>
/// <param name="Item">The changed item, for a message.</param>
/// <param name="Method">The HTTP method.</param>
/// <param name="Path">The path and query.</param>
/// <param name="Body">The request body.</param>
internal sealed record ImportStep(string Subject, string Item, HttpMethod Method, string Path, JsonObject? Body = null)
{
    /// <summary>The version that the step registers or deletes; null for other steps.</summary>
    internal CopiedVersion? Version { get; private init; }

    internal static ImportStep SetMode(string subject, string? mode) =>
        Set("mode", subject, mode is null ? null : new() { ["mode"] = mode });

    /// <summary>Sets the config or the mode, or removes it if the body is null.</summary>
    internal static ImportStep Set(string setting, string subject, JsonObject? body) =>
        new(
            subject,
            $"The {setting} of {NameOf(subject)}",
            body is null ? HttpMethod.Delete : HttpMethod.Put,
            RemoteRegistry.SettingPath(setting, subject) + "?force=true",
            body
        );

    internal static ImportStep Register(CopiedVersion version) =>
        new(version.Subject, $"{version}", HttpMethod.Post, PathOf(version), version.Body) { Version = version };

    internal static ImportStep Delete(CopiedVersion version, bool isPermanent = false) =>
        new(
            version.Subject,
            $"{version}",
            HttpMethod.Delete,
            $"{PathOf(version)}/{version.Version}{(isPermanent ? "?permanent=true" : "")}"
        )
        {
            Version = version,
        };

    internal static string NameOf(string subject) => subject.Length == 0 ? "the registry" : $"subject {subject}";

    private static string PathOf(CopiedVersion version) => $"{SchemaRegistryClient.PathOf(version.Subject)}/versions";
}
