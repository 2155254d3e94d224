// Prints the public interface of the built package. A new option only adds a line.
import ts from 'typescript';

const files = ['index', 'express-session', 'keyv'].map((name) => `dist/${name}.d.ts`);
const program = ts.createProgram(files, { types: [], noLib: true });
const checker = program.getTypeChecker();
const modules = files.map((file) => checker.getSymbolAtLocation(program.getSourceFile(file)));
const text = (node) =>
  node
    .getText()
    .replace(/\s+/g, ' ')
    .replace(/^export declare |;$/g, '');

for (const exported of modules.flatMap((each) => checker.getExportsOfModule(each))) {
  const symbol =
    exported.flags & ts.SymbolFlags.Alias ? checker.getAliasedSymbol(exported) : exported;
  const [declaration] = symbol.declarations;
  if (ts.isFunctionDeclaration(declaration)) {
    console.log(text(declaration));
  } else if (ts.isTypeAliasDeclaration(declaration)) {
    for (const choice of declaration.type.types)
      console.log(`${symbol.name} may be ${text(choice)}`);
  } else {
    const parts = [...(declaration.heritageClauses ?? []), ...declaration.members].map(text);
    for (const part of parts) if (!/^#?private/.test(part)) console.log(`${symbol.name}: ${part}`);
  }
}
