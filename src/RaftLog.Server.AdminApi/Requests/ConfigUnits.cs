using RaftLog.Protocol;

namespace RaftLog.Server.AdminApi.Requests;

/// <summary>Resolves the units in the config values of a request.</summary>
internal static class ConfigUnits
{
    /// <summary>Converts a config value such as <c>7d</c> to Kafka's plain number, as the CLI does.</summary>
    /// <exception cref="ApiException">A size or duration is malformed.</exception>
    internal static string? WithoutUnit(string config, string? value)
    {
        try
        {
            return value is null ? null : Units.ToKafkaValue(config, value);
        }
        catch (FormatException e)
        {
            throw ApiException.Of(
                ErrorCode.InvalidConfig,
                $"The config {config} is '{value}'",
                $"it must be {e.Message}."
            );
        }
    }
}
