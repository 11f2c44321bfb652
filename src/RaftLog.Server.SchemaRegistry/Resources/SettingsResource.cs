using System.Text.Json.Nodes;
using RaftLog.Protocol;

namespace RaftLog.Server.SchemaRegistry.Resources;

/// <summary>The routes under <c>/config</c> and <c>/mode</c>, for the registry and for a subject.</summary>
internal static class SettingsResource
{
    private const string LevelKind = "compatibility level";

    private static readonly string[] Modes =
    [
        SubjectSettings.ReadWrite,
        SubjectSettings.ReadOnly,
        SubjectSettings.ReadOnlyOverride,
        SubjectSettings.Import,
    ];

    internal static JsonNode GetConfig(RegistryCall call) =>
        HasConfig(call) || call.Flag("defaultToGlobal")
            ? ConfigOf(call.Image.EffectiveSettings(call.Subject))
            : throw new RegistryException(
                RegistryError.SubjectConfigNotFound,
                $"Subject '{call.Subject}' does not have subject-level compatibility configured"
            );

    /// <summary>An import stores a subject's mode, so a global READONLY_OVERRIDE must not hide that mode.</summary>
    internal static JsonNode GetMode(RegistryCall call) =>
        ModeOf(
            call.Subject.Length == 0 || call.Flag("defaultToGlobal")
                ? call.Image.EffectiveSettings(call.Subject).Mode
                : call.Image.OwnSettings(call.Subject).Mode
                    ?? throw new RegistryException(
                        RegistryError.SubjectModeNotFound,
                        $"Subject '{call.Subject}' does not have subject-level mode configured"
                    )
        );

    internal static async Task<RegistryResponse> SetConfigAsync(RegistryCall call)
    {
        var body = call.ReadBody(RegistryJson.Default.SettingsBody);
        if (
            new[] { body.DefaultMetadata, body.OverrideMetadata, body.DefaultRuleSet, body.OverrideRuleSet }.Any(
                static each => SubmittedSchema.Prune(each) is not null
            )
        )
            throw new RegistryException(
                RegistryError.InvalidRuleSet,
                "RaftLog does not support rule sets or metadata in a config. Remove them from the request."
            );
        RegistryCall.Reject("validateFields=true", body.ValidateFields == true);
        RegistryCall.Reject("validateNewSchemas=false", body.ValidateNewSchemas == false);
        RegistryCall.Reject(
            "a compatibilityPolicy other than STRICT",
            body.CompatibilityPolicy?.ToUpperInvariant() is not (null or "STRICT")
        );
        var config = ReadConfig(body);
        if (config == SubjectSettings.None)
            throw Invalid(CompatibilityChecks.Levels, LevelKind, RegistryError.InvalidCompatibility);
        call.RequireNotMirrored();
        if (config.Alias is { Length: > 0 })
            call.Access.Require(AclOperation.AlterConfigs, config.Alias);
        await call.Store.DecideAsync(image => SchemaDecisions.SetConfig(image, call.Subject, config));
        var json = ConfigOf(config, "compatibility");
        call.Change = string.Join(", ", json.Select(static each => $"{each.Key}={each.Value}"));
        return RegistryResponse.Of(json);
    }

    /// <summary>Returns the config keys that RaftLog has.</summary>
    internal static SubjectSettings ReadConfig(SettingsBody body) =>
        new(
            (body.Compatibility ?? body.CompatibilityLevel) is { } level
                ? OneOf(CompatibilityChecks.Levels, level, LevelKind, RegistryError.InvalidCompatibility)
                : null,
            body.Normalize,
            body.CompatibilityGroup is { Length: > 0 } group
                ? RegistryCall.RequireName(group, "compatibilityGroup", RegistryError.InvalidCompatibility)
                : body.CompatibilityGroup,
            body.Alias is { Length: > 0 } alias ? RegistryCall.SubjectOf(alias) : body.Alias
        );

    internal static async Task<RegistryResponse> SetModeAsync(RegistryCall call)
    {
        var mode = call.Change = OneOf(
            Modes,
            call.ReadBody(RegistryJson.Default.SettingsBody).Mode,
            "mode",
            RegistryError.InvalidMode
        );
        await call.Store.DecideAsync(image => SchemaDecisions.SetMode(image, call.Subject, mode, call.Flag("force")));
        return RegistryResponse.Of(ModeOf(mode));
    }

    internal static async Task<RegistryResponse> DeleteConfigAsync(RegistryCall call)
    {
        call.RequireNotMirrored();
        var removed = await RemoveAsync(call, HasConfig(call), image =>
            SchemaDecisions.SetConfig(image, call.Subject, null)
        );
        return RegistryResponse.Of(ConfigOf(removed));
    }

    internal static async Task<RegistryResponse> DeleteModeAsync(RegistryCall call) =>
        RegistryResponse.Of(
            ModeOf(
                (
                    await RemoveAsync(call, HasMode(call), image =>
                        SchemaDecisions.SetMode(image, call.Subject, null, isForced: false)
                    )
                ).Mode
            )
        );

    private static Task<SubjectSettings> RemoveAsync(
        RegistryCall call,
        bool isSet,
        Func<SchemaImage, SchemaDecision<SubjectSettings>> decide
    )
    {
        call.Change = "removed";
        return isSet
            ? call.Store.DecideAsync(decide)
            : throw new RegistryException(RegistryError.SubjectNotFound, $"Subject '{call.Subject}' not found.");
    }

    private static bool HasConfig(RegistryCall call) =>
        call.Subject.Length == 0 || call.Image.OwnSettings(call.Subject) with { Mode = null } != SubjectSettings.None;

    private static bool HasMode(RegistryCall call) =>
        call.Subject.Length == 0 || call.Image.OwnSettings(call.Subject).Mode is not null;

    private static string OneOf(string[] allowed, string? value, string kind, RegistryError error) =>
        Array.Find(allowed, each => each.Equals(value, StringComparison.OrdinalIgnoreCase))
        ?? throw Invalid(allowed, kind, error);

    private static RegistryException Invalid(string[] allowed, string kind, RegistryError error) =>
        new(error, $"Invalid {kind}. Set \"{kind.Split(' ')[0]}\" to one of {string.Join(", ", allowed)}.");

    private static JsonObject ModeOf(string? mode) => new() { ["mode"] = mode };

    private static JsonObject ConfigOf(SubjectSettings config, string levelName = "compatibilityLevel") =>
        new(
            new Dictionary<string, JsonNode?>
            {
                ["alias"] = config.Alias,
                ["normalize"] = config.Normalize,
                [levelName] = config.Compatibility,
                ["compatibilityGroup"] = config.CompatibilityGroup,
            }.Where(static each => each.Value is not null)
        );
}
