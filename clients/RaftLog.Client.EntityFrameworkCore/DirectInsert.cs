using System.Globalization;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Metadata;
using Microsoft.EntityFrameworkCore.Storage;

namespace RaftLog.Client.EntityFrameworkCore;

/// <summary>
/// Inserts rows with standard SQL. <c>SaveChanges</c> would run the application's overrides and interceptors, which may
/// need a request's user.
/// </summary>
internal static class DirectInsert
{
    /// <summary>SQL Server accepts 1,000 rows and 2,100 parameters.</summary>
    private const int RowsPerStatement = 400;

    /// <param name="context">The database.</param>
    /// <param name="name">The entity type.</param>
    /// <param name="rows">Rows that have the same properties.</param>
    /// <param name="ct">Cancels the wait.</param>
    internal static async Task RunAsync(DbContext context, string name, IEnumerable<Row> rows, CancellationToken ct)
    {
        var (type, sql) = (context.Set<Row>(name).EntityType, context.GetService<ISqlGenerationHelper>());
        var table = StoreObjectIdentifier.Table(type.GetTableName() ?? name, type.GetSchema());
        using var parameterSource = context.Database.GetDbConnection().CreateCommand();
        foreach (var chunk in rows.Chunk(RowsPerStatement))
        {
            var properties = chunk[0].Keys.Select(type.GetProperty).ToList();
            var columns = properties.Select(each => sql.DelimitIdentifier(each.GetColumnName(table) ?? each.Name));
            var parameters = chunk
                .SelectMany(_ => properties, static (row, property) => (Property: property, Value: row[property.Name]))
                .Select(
                    (each, index) =>
                        each
                            .Property.GetRelationalTypeMapping()
                            .CreateParameter(parameterSource, $"p{index}", each.Value)
                )
                .ToList();
            var values = Enumerable
                .Range(0, parameters.Count)
                .Select(static index => string.Create(CultureInfo.InvariantCulture, $"{{{index}}}"))
                .Chunk(properties.Count)
                .Select(static row => $"({string.Join(", ", row)})");
            var statement =
                $"INSERT INTO {sql.DelimitIdentifier(table.Name, table.Schema)} ({string.Join(", ", columns)}) VALUES {string.Join(", ", values)}";
            await context.Database.ExecuteSqlRawAsync(statement, parameters, ct).ConfigureAwait(false);
        }
    }
}
