"use strict";
Object.defineProperty(exports, "__esModule", { value: true });
exports.PutAllError = exports.CairnError = exports.connect = void 0;
var client_1 = require("./client");
Object.defineProperty(exports, "connect", { enumerable: true, get: function () { return client_1.connect; } });
var errors_1 = require("./errors");
Object.defineProperty(exports, "CairnError", { enumerable: true, get: function () { return errors_1.CairnError; } });
Object.defineProperty(exports, "PutAllError", { enumerable: true, get: function () { return errors_1.PutAllError; } });
