using RaftLog.Coordination.Metadata;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;

namespace RaftLog.Server.KafkaApi.Handlers.Admin;

/// <summary>The filter of a DescribeClientQuotas request.</summary>
internal sealed class QuotaFilter
{
    private const sbyte Exact = 0;
    private const sbyte ByDefault = 1;
    private const sbyte Any = 2;

    /// <summary>The required value for each entity type: a name, the default, or null to match any.</summary>
    private readonly Dictionary<string, QuotaName?> _parts = new(StringComparer.Ordinal);
    private readonly bool _isStrict;

    private QuotaFilter(bool isStrict) => _isStrict = isStrict;

    /// <summary>Reads the filter of a request.</summary>
    /// <param name="rejection">The validation error, in Kafka's wording.</param>
    /// <returns>The filter, or null if it is invalid.</returns>
    internal static QuotaFilter? Read(DescribeClientQuotasRequest request, out (ErrorCode Error, string Text) rejection)
    {
        var filter = new QuotaFilter(request.Strict);
        foreach (var component in request.Components)
        {
            rejection = filter.Add(component);
            if (rejection.Error != ErrorCode.None)
                return null;
        }

        var isMixed = filter._parts.Count > 1 && filter._parts.ContainsKey(QuotaEntities.Ip);
        rejection = isMixed
            ? Invalid(
                "Invalid entity filter component combination. IP filter component should not be used with user or clientId filter component."
            )
            : default;
        return isMixed ? null : filter;
    }

    /// <summary>
    /// True if the entity matches every component. A strict filter also requires that it has no other components.
    /// </summary>
    internal bool Matches(QuotaEntity entity)
    {
        if (_isStrict && entity.Parts != _parts.Count)
            return false;
        foreach (var (type, wanted) in _parts)
        {
            var part = type switch
            {
                QuotaEntities.User => entity.User,
                QuotaEntities.ClientId => entity.ClientId,
                _ => entity.Address,
            };
            if (part is null || (wanted is not null && part != wanted))
                return false;
        }

        return true;
    }

    private (ErrorCode Error, string Text) Add(DescribeClientQuotasRequest.ComponentData component)
    {
        var (type, name) = (component.EntityType, component.Match);
        if (type.Length == 0)
            return Invalid("Invalid empty entity type.");
        if (_parts.ContainsKey(type))
            return Invalid($"Entity type {type} cannot appear more than once in the filter.");
        if (type is not (QuotaEntities.User or QuotaEntities.ClientId or QuotaEntities.Ip))
            return (ErrorCode.UnsupportedVersion, $"Unsupported entity type {type}");
        switch (component.MatchType)
        {
            case Exact when name is null:
                return Invalid("Request specified MATCH_TYPE_EXACT, but set match string to null.");
            case ByDefault when name is not null:
                return Invalid("Request specified MATCH_TYPE_DEFAULT, but also specified a match string.");
            case Any when name is not null:
                return Invalid("Request specified MATCH_TYPE_SPECIFIED, but also specified a match string.");
            case Exact or ByDefault:
                _parts[type] = new QuotaName(name);
                return default;
            case Any:
                _parts[type] = null;
                return default;
            default:
                return Invalid($"Unknown match type {component.MatchType}");
        }
    }

    private static (ErrorCode Error, string Text) Invalid(string text) => (ErrorCode.InvalidRequest, text);
}
